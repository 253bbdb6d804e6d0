using System.Diagnostics;
using System.Runtime.CompilerServices;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The <c>KVS</c> RPC endpoint. Thread safe.</summary>
internal sealed class KvsService(IServerContext server, BlockingQuery queries, CommandProposer commands)
{
    public const string KeyMissing = "Must provide key";

    private const string ApplyPrefix = "raft apply failed: ";

    private readonly IMetricSeries _applied = server.Metrics.Series(MetricKind.Sample, "kvs.apply");

    public void AddTo(MethodTable table) => table
        .Serve(KvsMethods.Apply, ApplyAsync)
        .Serve(KvsMethods.Refresh, RefreshAsync)
        .Serve(KvsMethods.Get, GetAsync)
        .Serve(KvsMethods.List, ListAsync)
        .Serve(KvsMethods.ListKeys, ListKeysAsync);

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RpcResult<bool>> ApplyAsync(KvsRequest request)
    {
        long start = Stopwatch.GetTimestamp();
        if (Check(server.Store, request.Op, request.DirEnt) is { } error) return RpcResult<bool>.Fail(error);
        // A lock delay that began after the first attempt does not change the result of a retry.
        if (IsDelayed(server.Store, request.Op, request.DirEnt)) return commands.FindResult(request) is { } first ? ToReply(first) : false;
        if (request.DirEnt.Expiry is not null) request = request with { DirEnt = KvTtl.Stamp(request.DirEnt, server.Time) };
        using KvStoreQuota.Reservation space = server.KvQuota.Reserve(request);
        if (space.Error is { } full) return commands.FindResult(request) is { } earlier ? ToReply(earlier) : RpcResult<bool>.Fail(full);
        ProposalResult result = await commands.ProposeAsync(request);
        _applied.RecordSince(start);
        return ToReply(result);
    }

    private async ValueTask<RpcResult<bool>> RefreshAsync(KvRefreshRequest request)
    {
        long now = server.Time.GetUtcNow().ToUnixTimeMilliseconds();
        ProposalResult result = await commands.ProposeAsync(request with { UnixMilliseconds = now });
        return ProposalError.Describe(result) is { } error ? RpcResult<bool>.Fail(error) : RpcResult<bool>.Ok(true);
    }

    private static RpcResult<bool> ToReply(in ProposalResult result) =>
        ProposalError.Describe(result) is { } error ? RpcResult<bool>.Fail(ApplyPrefix + error) : RpcResult<bool>.Ok(result.Value is true);

    private ValueTask<RpcResult<KvRow?>> GetAsync(KeyRequest request) =>
        queries.RunAsync(request, request, Get, BlockingQuery.AlwaysShort);

    private ValueTask<RpcResult<IReadOnlyList<KvRow>>> ListAsync(KeyRequest request, ResolvedToken caller)
    {
        if (AuthorizeList(server, caller, request.Key) is { } rejection) return new(RpcResult<IReadOnlyList<KvRow>>.Fail(rejection));
        return queries.RunAsync(
            request,
            (Request: request, Authorizer: caller.Authorizer, IsReported: !caller.IsAnonymous),
            static (state, a, watches) =>
            {
                QueryResult<IReadOnlyList<KvRow>> found = state.KvList(a.Request.Key.Span, watches);
                IReadOnlyList<KvRow> shown = a.Authorizer.ReadsKeysBelow(a.Request.Key.Span)
                    ? found.Value : KvRow.Detach([.. found.Value.Where(entry => a.Authorizer.MayReadKey(entry.Key))]);
                return new QueryOutcome<IReadOnlyList<KvRow>>(found.Index, Unset.IfEmpty(shown))
                {
                    FilteredByAcls = a.IsReported && shown.Count < found.Value.Count,
                };
            },
            static (state, a) => state.HasFewKeys(a.Request.Key.Span));
    }

    private ValueTask<RpcResult<KeyNames>> ListKeysAsync(KeyListRequest request, ResolvedToken caller)
    {
        if (AuthorizeList(server, caller, request.Prefix) is { } rejection) return new(RpcResult<KeyNames>.Fail(rejection));
        return queries.RunAsync(
            request,
            (Request: request, Authorizer: caller.Authorizer, IsReported: !caller.IsAnonymous),
            static (state, a, watches) =>
            {
                QueryResult<KeyNames> found = KvKeys.List(state, a.Request, a.Authorizer, watches, out bool hasHidden);
                return new QueryOutcome<KeyNames>(found.Index, found.Value) { FilteredByAcls = a.IsReported && hasHidden };
            },
            static (state, a) => state.HasFewKeys(a.Request.Prefix.Span));
    }

    internal static string? AuthorizeList(IServerContext server, ResolvedToken caller, ReadOnlyMemory<byte> prefix) =>
        server.Config.Acl.EnableKeyListPolicy && !caller.Authorizer.MayListKeys(prefix.Span)
            ? Denial.Evaluate(caller, prefix, static (authorizer, requested) => authorizer.MayListKeys(requested.Span)) : null;

    /// <summary>Validates an operation before it is proposed.</summary>
    /// <returns>The error, or null.</returns>
    internal static string? Check(StateStore store, string op, DirEntry entry)
    {
        if (entry.Key.Length > KvLimits.MaxKeyLength && op is KvsOp.Set or KvsOp.Cas or KvsOp.Lock
            && store.Current.KvGet(entry.Key, null) is null)
            return KvLimits.KeyTooLong;
        if (entry.Expiry is { } expiry && KvTtl.Check(op, expiry) is { } invalid) return invalid;
        // Only a tree deletion may have an empty key, which selects the whole tree.
        return op != KvsOp.DeleteTree && entry.Key.Length == 0 ? KeyMissing : null;
    }

    /// <summary>
    /// Returns whether the key is still in the lock delay that follows the end of its holder's session. Only the leader checks this, before
    /// proposing, because the delay depends on the local clock and is not part of the replicated state.
    /// </summary>
    internal static bool IsDelayed(StateStore store, string op, DirEntry entry) =>
        op == KvsOp.Lock && store.KvLockDelay(entry.Key) > TimeSpan.Zero;

    private static QueryOutcome<KvRow?> Get(ClusterState state, KeyRequest request, WatchSet? watches)
    {
        return state.KvGet(request.Key.Span, watches) is not { } entry
            ? new QueryOutcome<KvRow?>(state.KvTableIndex, null, NotFound: true)
            : new QueryOutcome<KvRow?>(entry.ModifyIndex, entry);
    }
}
