using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Grpc.Subscriptions;

/// <summary>Exposes a connection to a server as a stream for the HTTP client.</summary>
/// <param name="onRejected">Called once if the server closes the connection without sending any data.</param>
internal sealed class ServerStream(TcpConnection connection, Action onRejected, Action onClosed) : SequentialStream
{
    private int _hasResponded;
    private int _isClosed;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            int read = await connection.Stream.ReadAsync(buffer, cancellationToken);
            // A zero-byte read only waits for data, so its result does not indicate EOF.
            if (read > 0) Volatile.Write(ref _hasResponded, 1);
            else if (buffer.Length > 0) EndEarly();
            return read;
        }
        catch (IOException) when (!cancellationToken.IsCancellationRequested && _isClosed == 0)
        {
            EndEarly();
            throw;
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            await connection.Stream.WriteAsync(buffer, cancellationToken);
        }
        catch (IOException) when (!cancellationToken.IsCancellationRequested && _isClosed == 0)
        {
            // A write may be the first to detect that the connection was closed.
            EndEarly();
            throw;
        }
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => connection.Stream.FlushAsync(cancellationToken);

    public override void Flush() => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing && Interlocked.Exchange(ref _isClosed, 1) == 0)
        {
            // Don't wait for an unused connection to finish closing.
            _ = connection.DisposeAsync().AsTask();
            onClosed();
        }

        base.Dispose(disposing);
    }

    private void EndEarly()
    {
        if (Interlocked.Exchange(ref _hasResponded, 1) == 0) onRejected();
    }
}
