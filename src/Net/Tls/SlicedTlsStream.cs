using System.Net.Security;
using System.Runtime.CompilerServices;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Net.Tls;

/// <summary>
/// The TLS stream of an accepted connection. It encrypts a large write in slices, because OpenSSL's output buffer grows to the largest
/// write and keeps that size while the connection is idle. <see cref="RecordBatchStream"/> sends the slices' records together.
/// </summary>
internal sealed class SlicedTlsStream(RecordBatchStream records) : SslStream(records)
{
    public const int SliceBytes = 8 * 1024;

    /// <summary>The largest record. Smaller ones would make a bulk transfer about 15% more expensive.</summary>
    public const int BulkSliceBytes = 16 * 1024;

    /// <summary>A write of this size is a full block of a bulk transfer, give or take its framing.</summary>
    public const int BulkMin = RecordBatchStream.BatchBytes - 1024;

    private RecordBatchStream Records => (RecordBatchStream)InnerStream;

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        buffer.Length <= SliceBytes ? base.WriteAsync(buffer, cancellationToken) : WriteSlicesAsync(buffer, cancellationToken);

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private async ValueTask WriteSlicesAsync(ReadOnlyMemory<byte> rest, CancellationToken cancellation)
    {
        int sliceBytes = rest.Length < BulkMin ? SliceBytes : BulkSliceBytes;
        try
        {
            while (!rest.IsEmpty)
            {
                ReadOnlyMemory<byte> slice = rest[..Math.Min(rest.Length, sliceBytes)];
                rest = rest[slice.Length..];
                Records.NextSliceBytes = Math.Min(rest.Length, sliceBytes);
                await base.WriteAsync(slice, cancellation).ConfigureAwait(false);
            }
        }
        catch
        {
            Records.Discard();
            throw;
        }
    }
}
