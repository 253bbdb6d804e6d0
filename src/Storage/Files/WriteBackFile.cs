using Consul.Fast.Net;

namespace Consul.Fast.Storage.Files;

/// <summary>
/// A file whose bytes are pushed to the disk in portions while it is written: a sync of the Raft log on the same disk must not wait
/// for a whole snapshot. One that exists is written over in place; a new one is for its owner alone.
/// </summary>
public sealed class WriteBackFile(string path) : IDisposable
{
    private const int Portion = 1 << 20;

    private readonly FileStream _file = new(path, new FileStreamOptions
    {
        Mode = FileMode.OpenOrCreate,
        Access = FileAccess.Write,
        BufferSize = 0,
        UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
    });

    private int _unsent;

    public void Write(ReadOnlySpan<byte> bytes)
    {
        _file.Write(bytes);
        _unsent += bytes.Length;
        if (_unsent < Portion) return;
        DiskIo.Instance.WriteBack(_file.SafeFileHandle);
        _unsent = 0;
    }

    /// <summary>Cuts off what is left of older contents, in steps, and makes the file durable.</summary>
    public void Complete()
    {
        long end = _file.Position;
        while (_file.Length > end) LargeFile.Shorten(_file.SafeFileHandle, Math.Max(end, _file.Length - LargeFile.Small));
        DiskSync.SyncFile(_file);
    }

    public void Dispose() => _file.Dispose();
}
