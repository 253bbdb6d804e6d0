namespace Consul.Fast.Daemon.Rpc.Overload.Core;

internal enum RequestKind
{
    /// <summary>A read with a large result.</summary>
    Read,

    /// <summary>A read whose filter runs on this agent's dedicated threads. It keeps its slot meanwhile.</summary>
    Filter,

    /// <summary>A write. It needs no slot, because Raft does its work.</summary>
    Write,
}

/// <summary>The predicted cost of an expensive request.</summary>
/// <param name="Bytes">The size of a read's result, or of a write's values.</param>
internal readonly record struct RequestCost(RequestKind Kind, long Bytes)
{
    /// <summary>The total size of the values from which a write is expensive, because it delays other writes in the Raft log.</summary>
    public const int WriteBytesMin = 128 * 1024;

    private const double ReadBytesPerSecond = 400 << 20;
    private const double WriteBytesPerSecond = 100 << 20;

    /// <summary>The least CPU time that the request is charged. It covers the work on other threads and on other agents.</summary>
    public TimeSpan WorkMin => TimeSpan.FromSeconds(Bytes / (Kind == RequestKind.Write ? WriteBytesPerSecond : ReadBytesPerSecond));
}
