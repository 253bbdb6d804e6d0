using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.ObjectPool;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Hedges reads: if a server has not replied in time, the read is also sent to the next server, and the first reply wins. A server that
/// loses is reported to the server list. A reply from a server that has lost contact with the leader wins only if no other arrives.
/// A read of another datacenter is hedged only if its server or that server's link is silent, because every server would fetch it over the
/// same WAN. A read that gets a prompt reply allocates nothing here. Thread safe.
/// </summary>
/// <param name="limiter">Rate-limits this agent's RPCs, including hedges.</param>
/// <param name="hasConsulServers">Returns whether a server may run Consul, which logs an error for each RPC that it does not know.</param>
internal sealed class ReadHedger(RpcPool pool, ServerList servers, RpcLimiter limiter, TimerWheel timers, Func<bool>? hasConsulServers)
{
    internal static readonly TimeSpan Delay = OverdueWatch.Interval;

    /// <summary>How long the reply of a lagging server is held back, in case the slow server is only pausing.</summary>
    internal static readonly TimeSpan LaggingDelay = TimeSpan.FromMilliseconds(750);

    /// <summary>Hedges per second against the preferred server. Unlimited hedging would double the load on overloaded servers.</summary>
    internal const int Budget = 10;

    private const int PooledMax = 256;

    // Reads that wait for an unresponsive leader are slow on every server, and must not use up the budget of stale reads.
    private readonly RateLimiter _staleBudget = new(Budget, Budget, timers.Time);
    private readonly RateLimiter _leaderBudget = new(Budget, Budget, timers.Time);

    /// <summary>Sends a read that is safe to run twice and does not block.</summary>
    public ValueTask<RpcResponse<RpcResult<TReply>>> CallAsync<TRequest, TReply>(
        RpcServerAddress server, ServiceMethod<TRequest, TReply> method, TRequest request, CancellationToken cancellation)
    {
        IReadOnlyList<RpcServerAddress> order = server == servers.Replica ? servers.ForStaleReads : servers.All;
        return CallAsync(new Attempt<TRequest, TReply>(method, request, server, order, Untried: order.Count - 1), cancellation);
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RpcResponse<RpcResult<TReply>>> CallAsync<TRequest, TReply>(
        Attempt<TRequest, TReply> attempt, CancellationToken cancellation)
    {
        if (attempt.Untried <= 0 || cancellation.IsCancellationRequested) return await SendAsync(attempt, cancellation);
        Hedge<TRequest, TReply> hedge = Hedge<TRequest, TReply>.Pool.Get();
        hedge.Arm(this, attempt);
        timers.Schedule(hedge, Delay);
        RpcResponse<RpcResult<TReply>> response;
        using (cancellation.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), hedge.Stop))
        {
            response = await SendAsync(attempt, hedge.Stop.Token);
        }

        if (timers.Cancel(hedge) && hedge.TryReset())
        {
            Hedge<TRequest, TReply>.Pool.Return(hedge);
            return response;
        }

        // The caller may reuse the request, so the hedge must end first.
        return await hedge.EndAsync() ?? response;
    }

    private ValueTask<RpcResponse<RpcResult<TReply>>> SendAsync<TRequest, TReply>(
        in Attempt<TRequest, TReply> attempt, CancellationToken cancellation) =>
        pool.CallAsync(attempt.Server, attempt.Method.Call, attempt.Request, cancellation);

    /// <summary>Tries the remaining servers. Returns the first conclusive reply, or null if there is none.</summary>
    private async Task<RpcResponse<RpcResult<TReply>>?> OvertakeAsync<TRequest, TReply>(
        Attempt<TRequest, TReply> slow, CancellationToken cancellation)
    {
        if (slow.IsRemote) await AwaitSilentRouteAsync(slow.Server, slow.Read.Datacenter, cancellation);
        if (cancellation.IsCancellationRequested) return null;
        RateLimiter budget = slow.Read.AllowStale ? _staleBudget : _leaderBudget;
        // Reads that still wait for a server that has been passed over need no budget: they must all move.
        while (servers.IsInUse(slow.Server) && !budget.TryTake() && !cancellation.IsCancellationRequested)
            await Task.Delay(Delay / 2, timers.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var passedOver = new List<RpcServerAddress> { slow.Server };
        (RpcServerAddress Server, RpcResponse<RpcResult<TReply>> Response)? lagging = null;
        for (Attempt<TRequest, TReply> next = slow.Next(); next.Untried >= 0; next = next.Next())
        {
            if (cancellation.IsCancellationRequested || !limiter.TryStart()) break;
            limiter.NoteHedged();
            RpcResponse<RpcResult<TReply>> response = await CallAsync(next, cancellation);
            if (RpcErrors.IsClientOverload(response.Error ?? "")) break;
            bool isUnusable = response.Error is { } error
                ? RetryRule.IsServerFailure(response.Outcome, error) : ServerLag.IsShownBy(next.Server, slow.Read, response.Value.Meta);
            if (!isUnusable) return Accept(next.Server, response);
            passedOver.Add(next.Server);
            if (response.Error is null) lagging ??= (next.Server, response);
        }

        if (lagging is not { } fallback) return null;
        await Task.Delay(LaggingDelay, timers.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return cancellation.IsCancellationRequested ? null : Accept(fallback.Server, fallback.Response);

        // Reporting only the slow server could put a lagging server first.
        RpcResponse<RpcResult<TReply>> Accept(RpcServerAddress winner, RpcResponse<RpcResult<TReply>> response)
        {
            foreach (RpcServerAddress server in passedOver.Where(server => server != winner)) servers.ReportOvertaken(server);
            slow.Read.Affinity?.Server = winner;
            return response;
        }
    }

    /// <summary>
    /// Completes when a server is silent, when the other datacenter is silent for that server, or on cancellation. Only the server can tell
    /// a broken link from a large reply in transit. An earlier release rejects the question, which is then not repeated.
    /// </summary>
    private async Task AwaitSilentRouteAsync(RpcServerAddress server, string datacenter, CancellationToken cancellation)
    {
        var request = new DcSpecificRequest { Datacenter = datacenter };
        Task<RpcResponse<RpcResult<bool>>>? question = null;
        for (TimeSpan waited = TimeSpan.Zero; !pool.Liveness.IsSilent(server); waited += Delay / 2)
        {
            RpcResponse<RpcResult<bool>>? reply = question is { IsCompleted: true } ? await question : null;
            if (reply is { IsSuccess: true, Value.Value: true }) return;
            bool isDue = question is null ? waited >= ServerLiveness.SilenceMax && hasConsulServers?.Invoke() != true
                : reply is { IsSuccess: true };
            if (isDue) question = pool.CallAsync(server, StatusMethods.IsDatacenterSilent.Call, request, cancellation).AsTask();
            if (!await timers.Time.SleepAsync(Delay / 2, cancellation)) return;
        }
    }

    /// <param name="Order">The server list when the read started.</param>
    /// <param name="Untried">The number of servers left after <paramref name="Server"/>.</param>
    private readonly record struct Attempt<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> Method, TRequest Request, RpcServerAddress Server, IReadOnlyList<RpcServerAddress> Order,
        int Untried)
    {
        public QueryRequest Read => Method.AsRead(Request)!;

        public bool IsRemote => Read.Datacenter.Length > 0 && Read.Datacenter != Server.Datacenter;

        public Attempt<TRequest, TReply> Next()
        {
            RpcServerAddress current = Server;
            RpcServerAddress next = Order.SkipWhile(server => server != current).Skip(1).Concat(Order).FirstOrDefault(current);
            return this with { Server = next, Untried = Untried - 1 };
        }
    }

    /// <summary>The timer and cancellation of one attempt. Reused only if the timer has not fired.</summary>
    private sealed class Hedge<TRequest, TReply> : TimerEntry, IThreadPoolWorkItem
    {
        public static readonly DefaultObjectPool<Hedge<TRequest, TReply>> Pool =
            new(new DefaultPooledObjectPolicy<Hedge<TRequest, TReply>>(), PooledMax);

        private readonly TaskCompletionSource<RpcResponse<RpcResult<TReply>>?> _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        private ReadHedger? _hedger;
        private Attempt<TRequest, TReply> _attempt;

        /// <summary>Canceled by whichever ends first: the caller, the attempt or its hedge.</summary>
        public CancellationTokenSource Stop { get; } = new();

        public void Arm(ReadHedger hedger, in Attempt<TRequest, TReply> attempt) => (_hedger, _attempt) = (hedger, attempt);

        public bool TryReset()
        {
            if (!Stop.TryReset()) return false;
            (_hedger, _attempt) = (null, default);
            return true;
        }

        /// <summary>Ends the hedge and returns its reply, if it got one.</summary>
        public async ValueTask<RpcResponse<RpcResult<TReply>>?> EndAsync()
        {
            if (Interlocked.Exchange(ref _hedger, null) is not null) return null;
            await Stop.CancelAsync();
            return await _ended.Task;
        }

        public void Execute()
        {
            if (Interlocked.Exchange(ref _hedger, null) is { } hedger) _ = RunAsync(hedger);
        }

        protected override void OnTimer() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

        private async Task RunAsync(ReadHedger hedger)
        {
            Task<RpcResponse<RpcResult<TReply>>?> overtaking = hedger.OvertakeAsync(_attempt, Stop.Token);
            await ((Task)overtaking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _ended.SetFromTask(overtaking);
            if (overtaking.IsCompletedSuccessfully && await overtaking is not null) await Stop.CancelAsync();
        }
    }
}
