using Consul.Fast.Net;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Storage.Files;

/// <summary>
/// A file that is flushed to disk in chunks as it is written, so a Raft log sync on the same disk never waits for a whole snapshot. An
/// existing file is overwritten in place; a new file is accessible only to its owner.
/// </summary>
public sealed class WriteBackFile(string path) : IDisposable
{
    private const int Portion = 1 << 20;

    private readonly FileStream _file = Open(path);

    private int _unsent;

    public long Position => _file.Position;

    public void Write(ReadOnlySpan<byte> bytes)
    {
        _file.Write(bytes);
        _unsent += bytes.Length;
        if (_unsent < Portion) return;
        CurrentPlatform.Files.WriteBack(_file.SafeFileHandle);
        _unsent = 0;
    }

    /// <summary>Incrementally truncates any leftover old contents and makes the file durable.</summary>
    public void Complete()
    {
        long end = _file.Position;
        while (_file.Length > end) LargeFile.Shorten(_file.SafeFileHandle, Math.Max(end, _file.Length - LargeFile.Small));
        DiskSync.SyncFile(_file);
    }

    public void Dispose() => _file.Dispose();

    private static FileStream Open(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.Write, BufferSize = 0 };
        var file = new FileStream(path, options.WithMode(PlatformFiles.PrivateFile));
        DataOwner.Apply(path);
        return file;
    }
}
