using System.Text;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Gossip.Node;

/// <summary>The Serf snapshot file. Not thread safe. Any method may throw file system exceptions.</summary>
internal sealed class SnapshotFile : IDisposable
{
    private readonly string _path;
    private FileStream _stream;

    private SnapshotFile(string path, FileStream stream)
    {
        _path = path;
        _stream = stream;
    }

    public long Length => _stream.Length;

    /// <summary>Opens or creates the file and its directory, and reads its lines. An incomplete last line is truncated.</summary>
    /// <param name="take">Called for each non-empty line, without the newline.</param>
    /// <exception cref="IOException">The file cannot be read or written.</exception>
    public static SnapshotFile Open(string path, Action<string> take)
    {
        try
        {
            if (Path.GetDirectoryName(Path.GetFullPath(path)) is { } folder) PlatformFiles.CreateDirectory(folder);
            var stream = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.Read);
            try
            {
                DataOwner.Apply(path);
                stream.SetLength(EndOfLines(stream));
                stream.Position = 0;
                using StreamReader reader = new(stream, Encoding.UTF8, detectEncodingFromByteOrderMarks: false, leaveOpen: true);
                while (reader.ReadLine() is { } line)
                {
                    if (line.Length > 0) take(line);
                }

                stream.Position = stream.Length;
                return new SnapshotFile(path, stream);
            }
            catch
            {
                stream.Dispose();
                throw;
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"failed to open snapshot: open {path}: {GoErrors.Reason(exception)}", exception);
        }
    }

    public void Append(string lines)
    {
        _stream.Write(Encoding.UTF8.GetBytes(lines));
        _stream.Flush();
    }

    /// <summary>Flushes the file to disk.</summary>
    public void Sync() => DiskSync.SyncFile(_stream);

    /// <summary>Atomically replaces the file's contents. The old contents remain until the new ones are durable.</summary>
    public void Replace(string lines)
    {
        string fresh = _path + ".compact";
        var stream = new FileStream(fresh, FileMode.Create, FileAccess.ReadWrite, FileShare.Read | FileShare.Delete);
        try
        {
            DataOwner.Apply(fresh);
            stream.Write(Encoding.UTF8.GetBytes(lines));
            DiskSync.SyncFile(stream);
            if (PlatformFiles.CanReplaceOpenFiles) File.Move(fresh, _path, overwrite: true);
            else CloseAndReplace(fresh);
        }
        catch
        {
            stream.Dispose();
            throw;
        }

        _stream.Dispose();
        _stream = stream;
        DiskSync.SyncParentDirectory(_path);
    }

    public void Dispose() => _stream.Dispose();

    private void CloseAndReplace(string fresh)
    {
        try
        {
            _stream.Dispose();
            File.Move(fresh, _path, overwrite: true);
        }
        catch
        {
            _stream = new FileStream(_path, FileMode.Append, FileAccess.Write, FileShare.Read);
            throw;
        }
    }

    /// <summary>Returns the offset just past the last newline.</summary>
    private static long EndOfLines(FileStream stream)
    {
        byte[] block = new byte[4096];
        for (long end = stream.Length; end > 0;)
        {
            long begin = Math.Max(0, end - block.Length);
            Span<byte> bytes = block.AsSpan(0, (int)(end - begin));
            stream.Position = begin;
            stream.ReadExactly(bytes);
            int newline = bytes.LastIndexOf((byte)'\n');
            if (newline >= 0) return begin + newline + 1;
            end = begin;
        }

        return 0;
    }
}
