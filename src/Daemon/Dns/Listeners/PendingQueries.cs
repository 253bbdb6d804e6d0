using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Dns.Listeners;

/// <summary>Sends the response to a pending query. The bytes are valid only until the task completes.</summary>
internal delegate ValueTask ResponseSender(DnsRequest request, ReadOnlyMemory<byte> response);

/// <summary>
/// Completes the queries that could not be served synchronously, each independently so that none delays the others. Queries for the local
/// zone and queries for recursors have separate limits. Thread safe.
/// </summary>
internal sealed class PendingQueries(Responder responder, ILogger logger)
{
    /// <summary>Enough for the queries of a busy host during the one second that a server takes at worst.</summary>
    private const int WaitingMax = 2048;

    private static readonly FreeList<ReplyWriter> s_writers = new(Environment.ProcessorCount);

    private readonly PendingQueryList _zone = new(WaitingMax);
    private readonly PendingQueryList _elsewhere = new(WaitingMax);

    public Responder Responder => responder;

    /// <summary>Waits for the response and sends it. Does not throw.</summary>
    /// <param name="pending">Reused afterwards, so the caller must not touch it again.</param>
    /// <param name="message">The query; copied before the method returns.</param>
    /// <param name="send">Sends the response; not called if there is none.</param>
    /// <param name="aborted">Cancels the lookup.</param>
    public ValueTask FinishAsync(
        PendingQuery pending, ReadOnlySpan<byte> message, ResponseSender send, CancellationToken aborted = default) =>
        WaitAndSendAsync(pending, pending.Copy(message), send, aborted);

    /// <summary>Cancels all pending queries.</summary>
    public void Stop()
    {
        _zone.Clear();
        _elsewhere.Clear();
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private async ValueTask WaitAndSendAsync(
        PendingQuery pending, ReadOnlyMemory<byte> message, ResponseSender send, CancellationToken aborted)
    {
        PendingQueryList waiting = pending.Result.IsCompleted ? _elsewhere : _zone;
        waiting.Enter(pending);
        ReplyWriter writer = s_writers.TryTake(out ReplyWriter? free) ? free : new ReplyWriter((ulong)Random.Shared.NextInt64());
        try
        {
            using CancellationTokenRegistration registration =
                aborted.UnsafeRegister(static stop => ((CancellationTokenSource)stop!).Cancel(), pending.Stop);
            ReadOnlyMemory<byte> response = await responder.FinishAsync(pending, message, writer);
            if (response.Length > 0 && !pending.Stop.IsCancellationRequested) await send(pending.Request, response);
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
            s_writers.Return(writer);
            if (waiting.Leave(pending)) pending.Return();
        }
    }
}
