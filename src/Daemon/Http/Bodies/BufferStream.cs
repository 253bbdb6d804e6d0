using System.Buffers;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Daemon.Http;

/// <summary>A write-only stream over a pooled buffer.</summary>
internal sealed class BufferStream(PooledBuffer buffer) : SequentialStream
{
    public override bool CanWrite => true;

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> bytes) => buffer.Write(bytes);
}
