using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Splits the output of an HTTPS connection into small TLS records, unless it has memory for large ones. OpenSSL keeps buffers for a
/// connection's largest record, so one large value would otherwise triple the memory of all its watchers.
/// </summary>
internal sealed class TlsRecordWriter(Stream tls, TlsConnectionLimiter.Permit permit) : SequentialStream
{
    private const int SmallRecordBytes = 2048;

    public override bool CanWrite => true;

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        buffer.Length <= SmallRecordBytes || permit.TryAllowLargeOutput()
            ? tls.WriteAsync(buffer, cancellationToken) : WriteSmallRecordsAsync(buffer, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => tls.FlushAsync(cancellationToken);

    private async ValueTask WriteSmallRecordsAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellation)
    {
        for (int sent = 0; sent < buffer.Length; sent += SmallRecordBytes)
            await tls.WriteAsync(buffer.Slice(sent, Math.Min(SmallRecordBytes, buffer.Length - sent)), cancellation);
    }
}
