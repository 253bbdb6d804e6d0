using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// The stream under the TLS of an accepted connection. TLS computes on the thread that completes its read, so during the handshake this
/// stream completes reads in a <see cref="HandshakeQueue"/>, and suspends the connection's deadline while a read is queued.
/// </summary>
internal sealed class HandshakeStream(Stream inner, AcceptedConnection accepted, HandshakeQueue queue) : SequentialStream
{
    private bool _hasRead;

    /// <summary>After the handshake, reads go directly to the socket.</summary>
    private bool _isHandshakeOver;

    public override bool CanRead => inner.CanRead;

    public override bool CanWrite => inner.CanWrite;

    /// <summary>Runs a server's handshake in the queue. The caller may resume on one of its threads, and must leave it promptly.</summary>
    public static async ValueTask<TlsOutcome> RunAsync(AcceptedConnection accepted, HandshakeQueue queue, Func<TlsHandshake> create)
    {
        try
        {
            // A silent peer takes no place in the queue, and no TLS state.
            await accepted.PeekAsync();
            TimeSpan left = accepted.SuspendDeadline();
            if (!await queue.AdmitAsync()) return new TlsOutcome(null, null, "too many handshakes are waiting");
            accepted.StartDeadline(left);
            var transport = new HandshakeStream(accepted.Socket.OpenStream(forTls: true), accepted, queue);
            TlsOutcome outcome = await create().RunAsync(transport, CancellationToken.None);
            transport._isHandshakeOver = true;
            return outcome;
        }
        catch (Exception ex) when (CloseReason.IsLoss(ex))
        {
            return new TlsOutcome(null, null, CloseReason.FromException(ex).Text);
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _isHandshakeOver ? inner.ReadAsync(buffer, cancellationToken) : ReadInQueueAsync(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        inner.WriteAsync(buffer, cancellationToken);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        inner.WriteAsync(buffer, offset, count, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing) inner.Dispose();
        base.Dispose(disposing);
    }

    private async ValueTask<int> ReadInQueueAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        int count = await inner.ReadAsync(buffer, cancellation);
        if (!queue.IsCurrent)
        {
            TimeSpan left = accepted.SuspendDeadline();
            await queue.ResumeAsync();
            accepted.StartDeadline(left);
        }

        if (count == 0 || _hasRead) return count;
        _hasRead = true;
        // A peer that gave up while it waited for admission cannot finish the handshake, so nothing is computed for it.
        return accepted.IsAtEnd() ? 0 : count;
    }
}
