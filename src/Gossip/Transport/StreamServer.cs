using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Gossip.Transport;

/// <summary>Serves a bounded number of concurrent TCP streams on the gossip port. Excess connections are closed immediately.</summary>
/// <param name="serve">Reads the request and replies. May throw on connection errors.</param>
internal sealed class StreamServer(Func<TcpConnection, Task> serve) : ITcpServer
{
    private const int StreamsMax = 512;
    private int _open;

    public async Task ServeAsync(ITcpSocket socket)
    {
        var connection = new TcpConnection(socket, PinnedBlockPool.Small);
        try
        {
            if (Interlocked.Increment(ref _open) <= StreamsMax) await serve(connection);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            connection.Abort(CloseReason.FromException(exception));
        }
        finally
        {
            Interlocked.Decrement(ref _open);
            await connection.DisposeAsync();
        }
    }

    public void AbortAll(CloseReason reason)
    {
        // Nothing to do: the node stops its loop first, which cancels the open streams.
    }
}
