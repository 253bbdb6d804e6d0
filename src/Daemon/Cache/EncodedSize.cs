using System.Buffers;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Cache;

/// <summary>Estimates a reply's memory usage from its encoded size.</summary>
internal static class EncodedSize
{
    /// <summary>Strings take twice their encoded size in memory, and objects add headers and references.</summary>
    private const int MemoryPerByte = 3;

    /// <summary>The overhead of an entry without its reply: the key, the request, and the blocking query's state on both ends.</summary>
    private const int EntryBytes = 2048;

    public static long Of<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, in RpcResult<TReply> reply)
    {
        using var counter = new Counter();
        method.WriteReply(new MsgPackWriter(counter), reply);
        return EntryBytes + (counter.Written * MemoryPerByte);
    }

    /// <summary>Counts the bytes written and discards them.</summary>
    private sealed class Counter : IBufferWriter<byte>, IDisposable
    {
        private byte[] _scratch = ArrayPool<byte>.Shared.Rent(4096);

        public long Written { get; private set; }

        public void Advance(int count) => Written += count;

        public Memory<byte> GetMemory(int sizeHint = 0)
        {
            if (sizeHint <= _scratch.Length) return _scratch;
            ArrayPool<byte>.Shared.Return(_scratch);
            return _scratch = ArrayPool<byte>.Shared.Rent(sizeHint);
        }

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

        public void Dispose() => ArrayPool<byte>.Shared.Return(_scratch);
    }
}
