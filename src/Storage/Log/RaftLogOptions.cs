using Consul.Fast.Storage.Files;

namespace Consul.Fast.Storage.Log;

/// <summary>
/// Options of the Raft log. The page and segment sizes are part of the format: a log must be opened with the sizes it was created with.
/// </summary>
internal sealed record RaftLogOptions
{
    /// <summary>The size of a segment file in bytes, a power of two. Its space is preallocated on creation and freed as a whole.</summary>
    public long SegmentSize { get; init; } = 64L << 20;

    /// <summary>The size of a FASTER page in bytes, a power of two; two pages are held in memory.</summary>
    public int PageSize { get; init; } = 512 << 10;

    /// <summary>The system calls that make the log durable.</summary>
    public IDiskIo Io { get; init; } = DiskIo.Instance;
}
