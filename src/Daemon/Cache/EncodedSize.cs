using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Cache;

/// <summary>Estimates a reply's memory usage from its encoded size.</summary>
internal static class EncodedSize
{
    /// <summary>Strings take twice their encoded size in memory, and objects add headers and references.</summary>
    private const int MemoryPerByte = 3;

    /// <summary>The overhead of an entry without its reply: the key, the request, and the blocking query's state on both ends.</summary>
    private const int EntryBytes = 2048;

    public static long Measure<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, in RpcResult<TReply> reply) =>
        EntryBytes + (ByteCounter.Measure(method.WriteReply, reply) * MemoryPerByte);
}
