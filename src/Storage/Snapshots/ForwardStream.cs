using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>A read-only, forward-only stream.</summary>
public abstract class ForwardStream : SequentialStream
{
    public override bool CanRead => true;

    public abstract override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default);

    public sealed override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException("this stream is read asynchronously");
}
