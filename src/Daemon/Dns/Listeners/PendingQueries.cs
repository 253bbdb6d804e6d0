using Consul.Fast.Daemon.Dns.Wire;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ObjectPool;

namespace Consul.Fast.Daemon.Dns.Listeners;

/// <summary>
/// Completes the queries that could not be served synchronously, each independently so that none delays the others. Queries for the local
/// zone and queries for recursors have separate limits. Thread safe.
/// </summary>
internal sealed class PendingQueries(Responder responder, ILogger logger)
{
    /// <summary>Enough for the queries of a busy host during the one second that a server takes at worst.</summary>
    private const int WaitingMax = 2048;

    private readonly PendingQueryList _zone = new(WaitingMax);
    private readonly PendingQueryList _elsewhere = new(WaitingMax);
    private readonly DefaultObjectPool<ReplyWriter> _writers = new(new WriterPolicy());

    public Responder Responder => responder;

    /// <summary>Waits for the response and sends it. Does not throw.</summary>
    /// <param name="message">The query; copied before the method returns.</param>
    /// <param name="send">Sends the response; not called if there is none.</param>
    public Task FinishAsync(PendingQuery pending, ReadOnlySpan<byte> message, Func<ReadOnlyMemory<byte>, ValueTask> send) =>
        FinishAsync(pending, message.ToArray(), send);

    /// <summary>Cancels all pending queries.</summary>
    public void Stop()
    {
        _zone.Clear();
        _elsewhere.Clear();
    }

    private async Task FinishAsync(PendingQuery pending, byte[] message, Func<ReadOnlyMemory<byte>, ValueTask> send)
    {
        PendingQueryList waiting = pending.Result.IsCompleted ? _elsewhere : _zone;
        LinkedListNode<PendingQuery> node = waiting.Enter(pending);
        ReplyWriter writer = _writers.Get();
        try
        {
            byte[] response = await responder.FinishAsync(pending, message, writer);
            if (response.Length > 0 && !pending.Stop.IsCancellationRequested) await send(response);
        }
        catch (Exception) when (pending.Stop.IsCancellationRequested)
        {
            // The query was canceled.
        }
        catch (Exception ex)
        {
            DnsLog.Broken(logger, ex, pending.Request.Client.ToString());
        }
        finally
        {
            _writers.Return(writer);
            waiting.Leave(node);
        }
    }

    private sealed class WriterPolicy : PooledObjectPolicy<ReplyWriter>
    {
        public override ReplyWriter Create() => new((ulong)Random.Shared.NextInt64());

        public override bool Return(ReplyWriter obj) => true;
    }
}
