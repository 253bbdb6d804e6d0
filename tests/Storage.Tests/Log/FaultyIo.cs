using Consul.Fast.Storage.Files;
using Consul.Fast.Storage.Log;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Tests.Log;

/// <summary>Counts I/O calls and injects failures. Skips the real fsync, because these tests do not simulate power loss.</summary>
internal sealed class FaultyIo : IDiskIo
{
    private readonly Dictionary<SafeFileHandle, long> _writtenUntil = [];

    public int Writes { get; private set; }

    public int WritesOfZeros { get; private set; }

    /// <summary>The bytes that were written to a segment below the end of an earlier write, not counting zero fills.</summary>
    public long RewrittenBytes { get; private set; }

    public int Syncs { get; private set; }

    /// <summary>The number of calls (writes, syncs and opens) that succeed before failures begin; negative to never fail.</summary>
    public int CallsUntilFailure { get; set; } = -1;

    /// <summary>The number of bytes of a failing write that still reach the file.</summary>
    public int PartialBytes { get; set; }

    public SafeFileHandle Open(string path, long size)
    {
        Spend("no space left on device");
        var file = DiskIo.Instance.Open(path, size);
        if (path.EndsWith(SegmentFiles.Suffix, StringComparison.Ordinal)) _writtenUntil[file] = 0;
        return file;
    }

    public void Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset)
    {
        Writes++;
        if (bytes.Length > LogFixture.PageSize && !bytes.ContainsAnyExcept((byte)0)) WritesOfZeros++;
        if (_writtenUntil.TryGetValue(file, out var end) && bytes.ContainsAnyExcept((byte)0))
        {
            RewrittenBytes += Math.Clamp(end - offset, 0, bytes.Length);
            _writtenUntil[file] = offset + bytes.Length;
        }
        try
        {
            Spend("no space left on device");
        }
        catch (IOException)
        {
            DiskIo.Instance.Write(file, bytes[..Math.Min(bytes.Length, PartialBytes)], offset);
            throw;
        }
        DiskIo.Instance.Write(file, bytes, offset);
    }

    public void Sync(SafeFileHandle file)
    {
        Syncs++;
        Spend("input/output error");
    }

    public void Delete(string path) => DiskIo.Instance.Delete(path);

    public void SyncDirectory(string path)
    {
    }

    private void Spend(string error)
    {
        if (CallsUntilFailure == 0) throw new IOException(error);
        if (CallsUntilFailure > 0) CallsUntilFailure--;
    }
}
