using System.Buffers;
using System.Runtime.CompilerServices;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Net.Tls;

/// <summary>
/// The stream under a <see cref="SlicedTlsStream"/>. It collects the records of consecutive slices, and sends 64 KiB of data with one
/// system call. The write that completes a batch waits for the transport and reports its errors. Holds no buffer between writes.
/// </summary>
internal sealed class RecordBatchStream(Stream transport) : SequentialStream
{
    /// <summary>The data that one batch holds at least.</summary>
    public const int BatchBytes = PinnedBlockPool.LargeBlock;

    /// <summary>A record's header, IV, MAC and padding.</summary>
    private const int RecordOverheadMax = 128;

    /// <summary>The extra kilobyte holds the overhead of the records, and the head of a response.</summary>
    private static readonly PinnedBlockPool s_batches = new(BatchBytes + 1024, retainedMax: 4);

    /// <summary>A closing connection may write its close_notify alert while another thread is still writing data.</summary>
    private readonly Lock _gate = new();

    private IMemoryOwner<byte>? _batch;
    private int _length;

    /// <summary>The size of the slice that follows the next write immediately, or 0 if none follows and the batch must be sent.</summary>
    public int NextSliceBytes { get; set; }

    public override bool CanRead => transport.CanRead;

    public override bool CanWrite => transport.CanWrite;

    public override int Read(byte[] buffer, int offset, int count) => transport.Read(buffer, offset, count);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        transport.ReadAsync(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        transport.ReadAsync(buffer, offset, count, cancellationToken);

    /// <summary>TLS writes the alert of a failed handshake synchronously.</summary>
    public override void Write(byte[] buffer, int offset, int count) => transport.Write(buffer, offset, count);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        IMemoryOwner<byte>? batch;
        int length;
        lock (_gate)
        {
            if (NextSliceBytes > 0) _batch ??= s_batches.Rent();
            if (_batch is not null && buffer.Span.TryCopyTo(_batch.Memory.Span[_length..]))
            {
                _length += buffer.Length;
                if (NextSliceBytes > 0 && _length + NextSliceBytes + RecordOverheadMax <= _batch.Memory.Length) return default;
                buffer = default;
            }

            (batch, length, _batch, _length) = (_batch, _length, null, 0);
        }

        return batch is null ? transport.WriteAsync(buffer, cancellationToken) : SendAsync(batch, length, buffer, cancellationToken);
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => transport.FlushAsync(cancellationToken);

    /// <summary>Drops the collected records after a failed write, which leaves a TLS connection unusable in any case.</summary>
    public void Discard()
    {
        lock (_gate)
        {
            _batch?.Dispose();
            (_batch, _length, NextSliceBytes) = (null, 0, 0);
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing) transport.Dispose();
        base.Dispose(disposing);
    }

    /// <param name="overflow">What did not fit into the batch, because TLS put pending alerts before the record.</param>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private async ValueTask SendAsync(IMemoryOwner<byte> batch, int length, ReadOnlyMemory<byte> overflow, CancellationToken cancellation)
    {
        using (batch) await transport.WriteAsync(batch.Memory[..length], cancellation).ConfigureAwait(false);
        if (!overflow.IsEmpty) await transport.WriteAsync(overflow, cancellation).ConfigureAwait(false);
    }
}
