using System.Buffers;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Telemetry.Logging;

/// <summary>
/// Writes to a log file named after its creation time, and rotates it by age or size. At startup and on each rotation, the oldest files
/// beyond the configured count are deleted.
/// </summary>
internal sealed class FileLogOutput : ILogOutput
{
    private const UnixFileMode DefaultMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
    private const int WriteMax = 64 * 1024;

    private static readonly TimeSpan DefaultRotateDuration = KeyDefaults.Duration("log_rotate_duration");

    private readonly ArrayBufferWriter<byte> _joined = new();
    private readonly LogFileNames _names;
    private readonly TimeSpan _rotateDuration;
    private readonly long _rotateBytes;
    private readonly int _maxFiles;
    private readonly UnixFileMode _mode;
    private readonly TimeProvider _time;
    private FileStream? _file;
    private long _created;
    private long _written;
    private string? _pruneError;

    /// <exception cref="IOException">The file cannot be created, for any reason other than a full disk.</exception>
    /// <exception cref="UnauthorizedAccessException">Permission to create the file is denied.</exception>
    public FileLogOutput(LoggingConfig config, TimeProvider time, UnixFileMode mode = DefaultMode)
    {
        _mode = mode;
        _names = new LogFileNames(config.File);
        _rotateDuration = config.RotateDuration > TimeSpan.Zero ? config.RotateDuration : DefaultRotateDuration;
        _rotateBytes = config.RotateBytes;
        _maxFiles = config.RotateMaxFiles;
        _time = time;
        try
        {
            Open();
        }
        catch (IOException e) when (PlatformFiles.IsDiskFull(e))
        {
            // A full disk is transient. The first write retries.
        }
    }

    public string Name => "file";

    /// <summary>Failed writes are retried, because a full disk may get free space again.</summary>
    public TimeSpan RetryInterval => TimeSpan.FromSeconds(1);

    public int Write(ReadOnlySpan<LogLine> lines, out string? error)
    {
        int done = 0;
        try
        {
            while (done < lines.Length)
            {
                if (_file is null || IsFull(0) || _time.GetElapsedTime(_created) >= _rotateDuration) Reopen();
                int taken = Join(lines[done..]);
                // The first file is opened before the data directory is known.
                if (_written == 0) DataOwner.Apply(_file!.Name);
                // Overwrite any partial write left by a full disk.
                _file!.Position = _written;
                _file.Write(_joined.WrittenSpan);
                _written += _joined.WrittenCount;
                done += taken;
            }

            error = _pruneError;
            _pruneError = null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            error = GoErrors.Reason(e);
        }

        return done;
    }

    public void Dispose() => _file?.Dispose();

    /// <summary>Concatenates lines until the file would be full, and returns their count, which is at least one.</summary>
    private int Join(ReadOnlySpan<LogLine> lines)
    {
        _joined.ResetWrittenCount();
        int count = 0;
        do _joined.Write(lines[count++].Text);
        while (count < lines.Length && _joined.WrittenCount < WriteMax && !IsFull(_joined.WrittenCount));
        return count;
    }

    private bool IsFull(int more) => _rotateBytes > 0 && _written + more >= _rotateBytes;

    /// <summary>
    /// Opens a new file. Recreates the directory if it was deleted after startup, because that error could not be logged.
    /// </summary>
    private void Reopen()
    {
        PlatformFiles.CreateDirectory(_names.Folder);
        Open();
    }

    private void Open()
    {
        _file?.Dispose();
        _file = null;
        Prune();
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        }.WithMode(_mode);
        _file = new FileStream(_names.New(_time.GetUtcNow()), options);
        _created = _time.GetTimestamp();
        _written = 0;
    }

    /// <summary>Deletes old log files. A failure is reported but does not stop logging.</summary>
    private void Prune()
    {
        if (_maxFiles == 0) return;
        try
        {
            string[] old = _names.Existing();
            foreach (string file in old.Take(old.Length - Math.Max(0, _maxFiles))) File.Delete(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _pruneError = $"old log files cannot be removed: {GoErrors.Reason(e)}";
        }
    }
}
