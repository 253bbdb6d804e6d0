using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Fails a prepared query over to other datacenters, trying each in turn until one returns instances. Thread safe.</summary>
/// <param name="fetch">Calls <c>PreparedQuery.ExecuteRemote</c> in the datacenter that the request names.</param>
internal sealed class DatacenterFailover(
    IServerContext server,
    Func<PreparedQueryExecuteRemoteRequest, ValueTask<RpcResult<PreparedQueryExecuteResponse>>> fetch,
    ILogger logger)
{
    /// <param name="here">The local datacenter's result, which is returned if no other datacenter replies.</param>
    public async ValueTask<PreparedQueryExecuteResponse> RunAsync(
        PreparedQuery query, PreparedQueryExecuteRequest request, PreparedQueryExecuteResponse here)
    {
        if (query.Service.Failover is { NearestN: 0, Datacenters: null or { Count: 0 }, Targets: null or { Count: 0 } }) return here;
        IReadOnlyList<string> datacenters = Order(query.Service.Failover, await server.DatacentersByDistanceAsync());
        PreparedQueryExecuteResponse last = here;
        int requestCount = 0;
        string failure = "";
        foreach (string datacenter in datacenters)
        {
            requestCount++;
            RpcResult<PreparedQueryExecuteResponse> result = await fetch(Remote(query, request, datacenter));
            if (result.Error is { } error)
            {
                PreparedQueryLog.DatacenterFailed(logger, query.Service.Service, datacenter, error);
                failure = $"failover to datacenter {datacenter} failed: {error}";
                continue;
            }

            last = result.Value;
            if (last.Nodes is { Count: > 0 }) break;
        }

        return last with { Failovers = requestCount, FailoverError = last.Nodes is { Count: > 0 } ? "" : failure };
    }

    /// <summary>
    /// Returns the failover order: the nearest N datacenters, then those listed in the query, skipping unknown datacenters and any already
    /// among the nearest.
    /// </summary>
    private List<string> Order(QueryFailover failover, IReadOnlyList<string> nearest)
    {
        List<string> others = [.. nearest.Where(datacenter => datacenter != server.Datacenter)];
        List<string> near = [.. others.Take((int)Math.Min(failover.NearestN, others.Count))];
        return [.. near, .. failover.ListedDatacenters.Where(listed => others.Contains(listed) && !near.Contains(listed))];
    }

    private static PreparedQueryExecuteRemoteRequest Remote(
        PreparedQuery query, PreparedQueryExecuteRequest request, string datacenter) => new()
        {
            Datacenter = datacenter,
            // The other datacenter does not fail over, and its servers may be too old for these fields.
            Query = query with
            {
                Service = query.Service with { Failover = query.Service.Failover with { Targets = null, SkipLocalDatacenter = false } },
            },
            Limit = request.Limit,
            Connect = request.Connect,
            Token = request.Token,
            AllowStale = request.AllowStale,
            RequireConsistent = request.RequireConsistent,
            MaxStale = request.MaxStale,
            Cancellation = request.Cancellation,
        };
}
