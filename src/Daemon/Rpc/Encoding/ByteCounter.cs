using System.Buffers;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Counts the bytes written and discards them.</summary>
internal sealed class ByteCounter : IBufferWriter<byte>, IDisposable
{
    private byte[] _scratch = BufferPool.Shared.Rent(4096);
    private long _written;

    /// <summary>Returns the encoded size of a value.</summary>
    public static long Measure<T>(RpcEncoder<T> write, T value)
    {
        using var counter = new ByteCounter();
        write(new MsgPackWriter(counter), value);
        return counter._written;
    }

    public void Advance(int count) => _written += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (sizeHint <= _scratch.Length) return _scratch;
        BufferPool.Shared.Return(_scratch);
        return _scratch = BufferPool.Shared.Rent(sizeHint);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Dispose() => BufferPool.Shared.Return(_scratch);
}
