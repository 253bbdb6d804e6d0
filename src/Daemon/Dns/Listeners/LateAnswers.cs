using Consul.Fast.Daemon.Dns.Wire;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ObjectPool;

namespace Consul.Fast.Daemon.Dns.Listeners;

/// <summary>
/// Completes the queries that could not be served synchronously, each independently so that none delays the others. Queries for the local
/// zone and queries for recursors have separate limits. Thread safe.
/// </summary>
internal sealed class LateAnswers(Responder responder, ILogger logger)
{
    /// <summary>Enough for the queries of a busy host during the one second that a server takes at worst.</summary>
    private const int WaitingMax = 2048;

    private readonly WaitingQuestions _zone = new(WaitingMax);
    private readonly WaitingQuestions _elsewhere = new(WaitingMax);
    private readonly DefaultObjectPool<ReplyWriter> _writers = new(new WriterPolicy());

    public Responder Responder => responder;

    /// <summary>Waits for the response and sends it. Does not throw.</summary>
    /// <param name="message">The query; copied before the method returns.</param>
    /// <param name="send">Sends the response; not called if there is none.</param>
    public Task FinishAsync(Search search, ReadOnlySpan<byte> message, Func<ReadOnlyMemory<byte>, ValueTask> send) =>
        FinishAsync(search, message.ToArray(), send);

    /// <summary>Cancels all pending queries.</summary>
    public void Stop()
    {
        _zone.Clear();
        _elsewhere.Clear();
    }

    private async Task FinishAsync(Search search, byte[] message, Func<ReadOnlyMemory<byte>, ValueTask> send)
    {
        WaitingQuestions waiting = search.Answer.IsCompleted ? _elsewhere : _zone;
        LinkedListNode<Search> place = waiting.Enter(search);
        ReplyWriter writer = _writers.Get();
        try
        {
            byte[] answer = await responder.FinishAsync(search, message, writer);
            if (answer.Length > 0 && !search.Stop.IsCancellationRequested) await send(answer);
        }
        catch (Exception) when (search.Stop.IsCancellationRequested)
        {
            // The query was canceled.
        }
        catch (Exception fault)
        {
            DnsLog.Broken(logger, fault, search.Request.Client.ToString());
        }
        finally
        {
            _writers.Return(writer);
            waiting.Leave(place);
        }
    }

    private sealed class WriterPolicy : PooledObjectPolicy<ReplyWriter>
    {
        public override ReplyWriter Create() => new((ulong)Random.Shared.NextInt64());

        public override bool Return(ReplyWriter obj) => true;
    }
}
