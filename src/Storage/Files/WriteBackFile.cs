namespace Consul.Fast.Storage.Files;

/// <summary>
/// A new file, for its owner alone, whose bytes are pushed to the disk in portions while it is written: a sync of the Raft log on the
/// same disk must not wait for a whole snapshot.
/// </summary>
public sealed class WriteBackFile(string path, FileMode mode) : IDisposable
{
    private const int Portion = 1 << 20;

    private readonly FileStream _file = new(path, new FileStreamOptions
    {
        Mode = mode,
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

    /// <summary>Makes all that was written durable.</summary>
    public void Sync() => _file.Flush(flushToDisk: true);

    public void Dispose() => _file.Dispose();
}
