using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Serves blocking queries in the default consistency mode from a follower's own state, instead of forwarding them. The state is confirmed
/// with the leader before the token is resolved, and again whenever the query wakes. Thread safe.
/// </summary>
internal sealed class FollowerQueries(ReadIndexLoop rounds, LeaderGate gate, TimeProvider time)
{
    /// <summary>
    /// The methods whose results depend only on the replicated state, and whose waits use <see cref="IReadConfirmation"/>. Change
    /// streams are missing because only the leader can tell that a position is beyond the cluster's log. The caller of
    /// <c>KVS.ListChanges</c> discards such a position itself.
    /// </summary>
    private static readonly HashSet<ServiceMethod> s_methods =
    [
        KvsMethods.Get, KvsMethods.List, KvsMethods.ListChanges, KvsMethods.ListKeys,
        SessionMethods.Get, SessionMethods.List, SessionMethods.NodeSessions,
        CatalogMethods.ListNodes, CatalogMethods.ListServices, CatalogMethods.ServiceList, CatalogMethods.ServiceNodes,
        CatalogMethods.NodeServices, CatalogMethods.NodeServiceList, CoordinateMethods.ListNodes, CoordinateMethods.Node,
        HealthMethods.ChecksInState, HealthMethods.NodeChecks, HealthMethods.ServiceChecks, HealthMethods.ServiceNodes,
        ConfigEntryMethods.Get, ConfigEntryMethods.List, ConfigEntryMethods.ResolveServiceConfig, DiscoveryChainMethods.Get,
        ConnectCaMethods.Roots, IntentionMethods.List, IntentionMethods.Match,
    ];

    public static bool Supports(ServiceMethod method) => s_methods.Contains(method);

    /// <summary>
    /// Returns whether to serve a read here. Consistent queries are forwarded, because lock holders must learn of a failure promptly.
    /// </summary>
    public bool Accepts(QueryRequest query) =>
        query is { MinQueryIndex: > 0, AllowStale: false, RequireConsistent: false } && gate.CanServeStale && !rounds.MustForward;

    /// <param name="handler">The local handler.</param>
    /// <param name="forward">Forwards the query with the rest of its wait time, if this server turns out to be unable to serve it.</param>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<RpcResult<TReply>> ServeAsync<TRequest, TReply>(
        TRequest request, Func<TRequest, ValueTask<RpcResult<TReply>>> handler, Func<TRequest, ValueTask<RpcResult<TReply>>> forward)
    {
        var query = (QueryRequest)(object)request!;
        long start = time.GetTimestamp();
        ReadVerdict verdict;
        rounds.AddQuery();
        try
        {
            verdict = await rounds.ConfirmAsync(query.Cancellation);
            if (verdict.IsConfirmed)
            {
                using var confirmation = new Confirmation(rounds, query.Cancellation);
                query.Confirmation = confirmation;
                RpcResult<TReply> result = await handler(request);
                verdict = confirmation.Verdict;
                if (verdict.IsConfirmed) return WithLeaderMeta(result);
            }
        }
        finally
        {
            query.Confirmation = null;
            rounds.RemoveQuery();
        }

        if (verdict.Error is { } error && (query.ExtraHolds == 0 || query.Cancellation.IsCancellationRequested))
            return RpcResult<TReply>.Fail(error);
        QueryRequest rest = HoldTimer.WithRemainingWait(query, time.GetElapsedTime(start));
        // The failed rounds have used one hold timeout.
        if (verdict.Error is not null) rest.ExtraHolds--;
        return await forward((TRequest)(object)rest);
    }

    /// <summary>A confirmed result is not stale. A result without an index has no metadata on the leader either.</summary>
    private static RpcResult<TReply> WithLeaderMeta<TReply>(in RpcResult<TReply> result) => result is { Error: null, Meta.Index: > 0 }
        ? RpcResult<TReply>.Ok(result.Value, result.Meta with { LastContactNs = 0, KnownLeader = true }) : result;

    private sealed class Confirmation : IReadConfirmation, IDisposable
    {
        private readonly ReadIndexLoop _rounds;
        private readonly ReadIndexLoop.Eviction _eviction;
        private readonly CancellationTokenSource _interruption;

        public Confirmation(ReadIndexLoop rounds, CancellationToken cancellation)
        {
            (_rounds, _eviction) = (rounds, rounds.NextEviction);
            _interruption = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _eviction.Source.Token);
        }

        /// <summary>The verdict of the latest confirmation.</summary>
        public ReadVerdict Verdict { get; private set; } = ReadVerdict.Confirmed;

        public CancellationToken Interruption => _interruption.Token;

        [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
        public async ValueTask<bool> ConfirmAsync()
        {
            ReadVerdict verdict = await _rounds.ConfirmAsync(Interruption);
            Verdict = !verdict.IsConfirmed && _eviction.Source.IsCancellationRequested ? _eviction.Verdict : verdict;
            return Verdict.IsConfirmed;
        }

        public void Dispose() => _interruption.Dispose();
    }
}
