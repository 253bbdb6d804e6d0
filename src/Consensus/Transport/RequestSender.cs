using System.IO.Pipelines;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Transport;

/// <summary>Sends the requests of a connection that has one request in flight at a time. A failed send aborts the connection.</summary>
/// <remarks>
/// A request is sent at the end of the caller's <see cref="WorkBatch"/>, when the caller is already awaiting the reply. If the reply
/// arrived while an <c>await</c> was still registering, the runtime would resume the caller on the thread pool, and a saturated pool would
/// stop all heartbeats to that peer.
/// </remarks>
internal sealed class RequestSender(TcpConnection connection) : IThreadPoolWorkItem
{
    /// <summary>The reply can arrive, and the next request follow, before the sending thread has returned from its flush.</summary>
    private readonly Lock _gate = new();
    private Action<PipeWriter>? _request;
    private Task _sending = Task.CompletedTask;

    public void Send(Action<PipeWriter> write)
    {
        lock (_gate) _request = write;
        if (!WorkBatch.TryDefer(this)) Execute();
    }

    /// <summary>Drops an unsent request; completes when the connection's output is no longer in use.</summary>
    public Task StopAsync()
    {
        lock (_gate)
        {
            _request = null;
            return _sending;
        }
    }

    public void Execute()
    {
        lock (_gate)
        {
            if (_request is not { } write) return;
            _request = null;
            _sending = SendAsync(_sending, write);
        }
    }

    private async Task SendAsync(Task previous, Action<PipeWriter> write)
    {
        try
        {
            await previous.ConfigureAwait(false);
            write(connection.Output);
            await connection.Output.FlushAsync().ConfigureAwait(false);
        }
        catch (Exception ex)
        {
            // The pending read fails with this reason.
            connection.Abort(CloseReason.FromException(ex));
        }
    }
}
