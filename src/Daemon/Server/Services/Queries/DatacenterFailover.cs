using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Executes a prepared query without failover.</summary>
internal delegate ValueTask<RpcResult<PreparedQueryExecuteResponse>> QueryExecutor(PreparedQueryExecuteRemoteRequest request);

/// <summary>
/// Fails a prepared query over to other datacenters and cluster peers, trying each in turn until one returns instances. A silent
/// datacenter does not hold up the next target, but its instances still take precedence if they arrive in time. Thread safe.
/// </summary>
/// <param name="fetch">Calls <c>PreparedQuery.ExecuteRemote</c> in the datacenter that the request names.</param>
internal sealed class DatacenterFailover(
    IServerContext server,
    Func<PreparedQueryExecuteRemoteRequest, ValueTask<RpcResult<PreparedQueryExecuteResponse>>> fetch,
    ILogger logger)
{
    /// <param name="here">The local datacenter's result, which is returned if no target replies.</param>
    /// <param name="executeHere">Executes a query on this server, which holds the imports of cluster peers.</param>
    /// <returns>The last reply, with the local metadata except for whether ACLs hid instances.</returns>
    public async ValueTask<RpcResult<PreparedQueryExecuteResponse>> RunAsync(
        PreparedQuery query, PreparedQueryExecuteRequest request, RpcResult<PreparedQueryExecuteResponse> here, QueryExecutor executeHere)
    {
        if (query.Service.Failover is { NearestN: 0, Datacenters: null or { Count: 0 }, Targets: null or { Count: 0 } }) return here;
        List<QueryFailoverTarget> targets = Order(query.Service.Failover, await server.DatacentersByDistanceAsync());
        (PreparedQueryExecuteResponse last, bool isFiltered) = (here.Value, here.Meta.FilteredByAcls);
        int requestCount = 0;
        string failure = "";
        foreach (RpcResult<PreparedQueryExecuteResponse> result in await QueryTargetsAsync(query, request, targets, executeHere))
        {
            QueryFailoverTarget target = targets[requestCount++];
            if (result.Error is { } error)
            {
                PreparedQueryLog.DatacenterFailed(logger, query.Service.Service, target.Datacenter, error);
                string name = target.Peer.Length > 0 ? $"peer {target.Peer}" : $"datacenter {target.Datacenter}";
                failure = $"failover to {name} failed: {error}";
                continue;
            }

            (last, isFiltered) = (result.Value, result.Meta.FilteredByAcls);
            if (last.Nodes is { Count: > 0 }) break;
        }

        return RpcResult<PreparedQueryExecuteResponse>.Ok(
            last with { Failovers = requestCount, FailoverError = last.Nodes is { Count: > 0 } ? "" : failure },
            here.Meta with { FilteredByAcls = isFiltered });
    }

    /// <summary>Queries targets until one has instances. Returns a result for each target that was started, in order.</summary>
    private async Task<RpcResult<PreparedQueryExecuteResponse>[]> QueryTargetsAsync(
        PreparedQuery query, PreparedQueryExecuteRequest request, List<QueryFailoverTarget> targets, QueryExecutor executeHere)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(request.Cancellation);
        List<Task<RpcResult<PreparedQueryExecuteResponse>>> attempts = [];
        var found = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        foreach (QueryFailoverTarget target in targets.TakeWhile(_ => !found.Task.IsCompleted))
        {
            var silent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            PreparedQueryExecuteRemoteRequest remote = Remote(query, request, target);
            remote.Cancellation = ending.Token;
            remote.OnSilence = () => silent.TrySetResult();
            attempts.Add(QueryAsync(target, remote));
            await Task.WhenAny(attempts[^1], silent.Task, found.Task);
        }

        Task<RpcResult<PreparedQueryExecuteResponse>[]> all = Task.WhenAll(attempts);
        await Task.WhenAny(all, found.Task);
        await ending.CancelAsync();
        return await all;

        async Task<RpcResult<PreparedQueryExecuteResponse>> QueryAsync(QueryFailoverTarget target, PreparedQueryExecuteRemoteRequest remote)
        {
            RpcResult<PreparedQueryExecuteResponse> result = await (target.Peer.Length > 0 ? executeHere(remote) : fetch(remote));
            if (result.Error is null && result.Value.Nodes is { Count: > 0 }) found.TrySetResult();
            bool isPassedOver = result.Error is not null && found.Task.IsCompleted;
            return isPassedOver ? RpcResult<PreparedQueryExecuteResponse>.Fail(RpcErrors.DatacenterUnreachable) : result;
        }
    }

    /// <summary>
    /// Returns the failover order: the nearest N datacenters, then the targets listed in the query, skipping unknown datacenters and any
    /// already among the nearest. A target that names both a peer and a datacenter selects the peer.
    /// </summary>
    private List<QueryFailoverTarget> Order(QueryFailover failover, IReadOnlyList<string> nearest)
    {
        List<string> others = [.. nearest.Where(datacenter => datacenter != server.Datacenter)];
        List<string> near = [.. others.Take((int)Math.Min(failover.NearestN, others.Count))];
        IEnumerable<QueryFailoverTarget> listed = (failover.Datacenters ?? []).Select(ToTarget).Concat(failover.Targets ?? [])
            .Where(target => target.Peer.Length > 0 || (others.Contains(target.Datacenter) && !near.Contains(target.Datacenter)))
            .Select(target => target.Peer.Length > 0 ? target with { Datacenter = server.Datacenter } : target);
        return [.. near.Select(ToTarget), .. listed];

        static QueryFailoverTarget ToTarget(string datacenter) => new(Peer: "", datacenter);
    }

    private static PreparedQueryExecuteRemoteRequest Remote(
        PreparedQuery query, PreparedQueryExecuteRequest request, QueryFailoverTarget target) => new()
        {
            Datacenter = target.Datacenter,
            // The other datacenter does not fail over, and its servers may be too old for these fields.
            Query = query with
            {
                Service = query.Service with
                {
                    Peer = target.Peer,
                    Failover = query.Service.Failover with { Targets = null, SkipLocalDatacenter = false },
                },
            },
            Limit = request.Limit,
            Connect = request.Connect,
            Token = request.Token,
            AllowStale = request.AllowStale,
            RequireConsistent = request.RequireConsistent,
            MaxStale = request.MaxStale,
        };
}
