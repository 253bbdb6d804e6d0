using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Groups;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Dns.Outages;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>Reads the catalog data for DNS responses from the servers, with the configured staleness. Thread safe.</summary>
/// <param name="cache">The agent cache; null on servers, where the local state store is just as fast.</param>
/// <param name="token">Returns the ACL token for lookups that have none of their own.</param>
internal sealed class CatalogReader(RpcServices services, AgentCache? cache, Func<string> token, IMetrics metrics, ILogger logger)
{
    /// <summary>Results staler than this are counted in the metrics.</summary>
    private static readonly TimeSpan StaleAfter = TimeSpan.FromSeconds(5);

    /// <summary>Null on servers, which have the catalog themselves.</summary>
    public OutageFallback? Fallback { get; init; }

    /// <summary>Null if results are returned regardless of the gossip pool.</summary>
    public DepartedNodeFilter? DepartedNodes { get; init; }

    /// <summary>Null if no name means a datacenter group.</summary>
    public GroupReader? GroupReader { get; init; }

    /// <summary>Called when the servers do not find the agent's token for lookups. Must not block.</summary>
    public Action? TokenNotFound { private get; init; }

    public void ReportFailure(string error, DnsLookup lookup)
    {
        if (TokenNotFound is not null && lookup.Token.Length == 0 && RpcErrors.IsTokenNotFound(error)) TokenNotFound();
    }

    /// <inheritdoc cref="DatacenterGroups.ResolveAsync"/>
    public ValueTask<RpcResult<ResolvedGroup?>> ResolveGroupAsync(string name) => GroupReader?.Groups.ResolveAsync(name) ?? default;

    /// <summary>Reads the instances in the group that the request names as its datacenter.</summary>
    public ValueTask<RpcResult<GroupResult<CheckServiceNode>>> ReadGroupAsync(ServiceSpecificRequest request, DnsLookup lookup)
    {
        Prepare(request, lookup);
        // The request becomes the members' blocking queries, which must not run on the thread that wakes them.
        (request.StaysOnThread, lookup.IsLocal) = (false, false);
        return GroupReader!.ReadAsync(GroupQueries.HealthInstances, request);
    }

    /// <summary>Reads through the agent cache if it is enabled.</summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<RpcResult<T>> ReadAsync<TRequest, T>(CacheType<TRequest, T> type, TRequest request, DnsLookup lookup)
        where TRequest : QueryRequest
    {
        if (cache is null || !lookup.Settings.Config.UseCache)
            return RemoveDeparted(await ReadAsync(type.Method, request, lookup), age: TimeSpan.Zero, request, lookup);
        Prepare(request, lookup);
        request.MaxAge = lookup.Settings.Config.CacheMaxAge;
        CacheResult<T> result = await cache.GetAsync(type, request);
        bool isTooOld = request.AllowStale && IsTooOld(result.Result, lookup);
        return isTooOld ? await QueryLeaderAsync(type.Method, request) : RemoveDeparted(result.Result, result.Age, request, lookup);
    }

    public ValueTask<RpcResult<T>> ReadAsync<TRequest, T>(ServiceMethod<TRequest, T> method, TRequest request, DnsLookup lookup)
        where TRequest : QueryRequest
    {
        Prepare(request, lookup);
        return Fallback is null ? QueryServersAsync(method, request, lookup) : Fallback.ReadAsync(this, method, request, lookup);
    }

    /// <summary>Sends a prepared request, bypassing the agent cache and the fallback.</summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<RpcResult<T>> QueryServersAsync<TRequest, T>(
        ServiceMethod<TRequest, T> method, TRequest request, DnsLookup lookup)
        where TRequest : QueryRequest
    {
        RpcResult<T> result = await services.CallAsync(method, request);
        if (request.AllowStale && IsTooOld(result, lookup)) result = await QueryLeaderAsync(method, request);
        if (result.Meta.Origin != ResultOrigin.Local || request.Datacenter != lookup.Settings.Datacenter) lookup.IsLocal = false;
        return result;
    }

    private void Prepare(QueryRequest request, DnsLookup lookup)
    {
        DnsConfig config = lookup.Settings.Config;
        if (request.Datacenter.Length == 0) request.Datacenter = lookup.Settings.Datacenter;
        request.Token = lookup.Token.Length > 0 ? lookup.Token : token();
        request.AllowStale = config.AllowStale;
        request.Cancellation = lookup.Cancellation;
        request.IsUrgent = true;
        // Reading on the listener thread caches the answer before the next query can compute it again. Prepared queries are executed
        // for every lookup, and their templates can be expensive.
        request.StaysOnThread = request is not PreparedQueryExecuteRequest;
    }

    /// <summary>Filters a last result, a cached result that is not being refreshed, or the reply of a server without a leader.</summary>
    private RpcResult<T> RemoveDeparted<T>(in RpcResult<T> result, TimeSpan age, QueryRequest request, DnsLookup lookup) =>
        DepartedNodes is null || result.Error is not null || (result.Meta.KnownLeader && age == TimeSpan.Zero)
            ? result : RpcResult<T>.Ok((T)DepartedNodes.Apply(result.Value!, request.Datacenter, lookup.Settings), result.Meta);

    private ValueTask<RpcResult<T>> QueryLeaderAsync<TRequest, T>(ServiceMethod<TRequest, T> method, TRequest request)
        where TRequest : QueryRequest
    {
        request.RequireLeader();
        return services.CallAsync(method, request);
    }

    /// <summary>Returns whether a result is too stale, so that the leader must be queried instead.</summary>
    private bool IsTooOld<T>(in RpcResult<T> result, DnsLookup lookup)
    {
        if (result.Error is not null || result.Meta.LastContact <= StaleAfter) return false;
        lookup.IsStorable = false;
        if (result.Meta.LastContact > lookup.Settings.Config.MaxStale)
        {
            if (DnsLog.ShouldLog(logger, LogLevel.Warning)) DnsLog.TooStale(logger);
            return true;
        }

        metrics.IncrCounter("dns.stale_queries");
        return false;
    }
}
