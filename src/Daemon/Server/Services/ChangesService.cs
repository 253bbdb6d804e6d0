using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The blocking queries that return changes to keys or to a service's health, instead of contents. Thread safe.</summary>
internal sealed class ChangesService(IServerContext server, BlockingQuery queries)
{
    /// <summary>How long a request waits for this server to apply its index, and how often it polls a log that is not settled.</summary>
    private static readonly TimeSpan s_catchUpTime = TimeSpan.FromSeconds(1);

    private readonly LeaderGate _gate = queries.Gate;
    private readonly Counters _kv = new(server.Metrics, "kvs.changes.query", "kvs.changes.resync");
    private readonly Counters _health = new(server.Metrics, "health.changes.query", "health.changes.resync");

    public void AddTo(MethodTable table) => table
        .Serve(KvsMethods.Changes, ReadKeysAsync)
        .Serve(KvsMethods.ListChanges, ReadListAsync)
        .Serve(HealthMethods.Changes, ReadHealthAsync);

    private ValueTask<RpcResult<KvChangeSet>> ReadKeysAsync(KvChangesRequest request, ResolvedToken caller)
    {
        string? error = request.Recurse ? KvsService.AuthorizeList(server, caller, request.Key)
            : request.Key.IsEmpty ? KvsService.KeyMissing : null;
        if (error is not null) return new(RpcResult<KvChangeSet>.Fail(error));
        return ServeAsync(request, caller, new KvChangeReader(request, caller), _kv);
    }

    private ValueTask<RpcResult<KvListChanges>> ReadListAsync(KvListChangesRequest request, ResolvedToken caller) =>
        KvsService.AuthorizeList(server, caller, request.Prefix) is { } error
            ? new(RpcResult<KvListChanges>.Fail(error)) : ServeAsync(request, caller, new KvListChangeReader(request, caller), _kv);

    private ValueTask<RpcResult<HealthChangeSet>> ReadHealthAsync(HealthChangesRequest request, ResolvedToken caller) =>
        ServeAsync(request, caller, new HealthChangeReader(request, caller), _health);

    private async ValueTask<RpcResult<TSet>> ServeAsync<TSet>(
        ChangesRequest request, ResolvedToken caller, ChangeReader<TSet> reader, Counters counters)
        where TSet : class, IChangeSet
    {
        counters.Requests.Record(1);
        RpcResult<TSet> result = await ReadAsync(request, reader);
        if (result.Error is not null) return result;
        if (result.Value.Resync && request.MinQueryIndex > 0) counters.Resyncs.Record(1);
        return RpcResult<TSet>.Ok(result.Value, _gate.Meta(result.Value.Index) with
        {
            FilteredByAcls = reader.HasHidden && !caller.IsAnonymous,
            Origin = ResultOrigin.Local,
        });
    }

    private async ValueTask<RpcResult<TSet>> ReadAsync<TSet>(ChangesRequest request, ChangeReader<TSet> reader)
        where TSet : class, IChangeSet
    {
        TimeSpan limit = BlockingQuery.AddJitter(server.Config.Server.LimitQueryTime(request.MaxQueryTime));
        long start = server.Time.GetTimestamp();
        WatchSet? watches = null;
        var progress = new WaitProgress();
        for (bool isOver = false; ;)
        {
            // An index beyond the leader's log comes from another cluster, but a deposed leader must not conclude that.
            bool confirms = request.RequireConsistent || (_gate.IsLeader && reader.Position > server.Consensus.Status.LastLogIndex);
            if (await AwaitReadableAsync(confirms, request.Cancellation) is { } error) return RpcResult<TSet>.Fail(error);
            if (!Thread.CurrentThread.IsThreadPoolThread) await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            // The status is published after the state, so the state has every command up to this applied index.
            RaftStatus status = server.Consensus.Status;
            ClusterState state = server.Store.Current;
            if (state.IsReleased) return RpcResult<TSet>.Fail(LeaderGate.StateReleased);
            bool isBehind = reader.Position > Math.Max(Math.Max(status.AppliedIndex, state.LastIndex), 1);
            if (reader.Position == 0 || (confirms && isBehind && reader.Position > status.LastLogIndex)) return reader.Resync(state, 0);
            if (!isBehind && reader.Read(state) is { } changes) return changes;
            TimeSpan left = (isBehind && limit > s_catchUpTime ? s_catchUpTime : limit) - server.Time.GetElapsedTime(start);
            if (isOver || left <= TimeSpan.Zero) return reader.Unchanged(state, isBehind);

            // The state is not used after the wait, so that parked requests do not keep old states alive.
            bool isSettled = state.AreChangeLogsSettled, polls = !isSettled && left > s_catchUpTime;
            watches ??= reader.CreateWatches(state);
            CancellationToken interruption = request.Confirmation?.Interruption ?? request.Cancellation;
            WakeReason reason =
                await server.Store.Watches.WaitAsync(watches, state.Version, polls ? s_catchUpTime : left, progress, interruption);
            if (request.Confirmation is { } follower && !await follower.ConfirmAsync()) return RpcResult<TSet>.Fail(RpcErrors.NotReady);
            if (isSettled && !isBehind) reader.Skip(progress);
            isOver = reason == WakeReason.Cancelled || (reason == WakeReason.TimedOut && !polls && !isBehind);
        }
    }

    /// <summary>A leader that is restoring a snapshot may still roll it back, so even a stale read waits for the outcome.</summary>
    private ValueTask<string?> AwaitReadableAsync(bool confirms, CancellationToken cancellation) => confirms
        ? _gate.ConfirmAsync(cancellation)
        : server.Store.Current.AreChangeLogsSettled ? default : _gate.AwaitSettledAsync(cancellation);

    private sealed class Counters(IMetrics metrics, string requests, string resyncs)
    {
        public IMetricSeries Requests { get; } = metrics.Series(MetricKind.Counter, requests);

        public IMetricSeries Resyncs { get; } = metrics.Series(MetricKind.Counter, resyncs);
    }
}
