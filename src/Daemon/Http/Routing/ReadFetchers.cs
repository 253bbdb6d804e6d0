using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Changes;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>The usual fetch phases of a read: an RPC or the agent cache, with the retry that <c>max_stale</c> requires.</summary>
internal static class ReadFetchers
{
    /// <inheritdoc cref="ReadAsync{TRequest, TReply}(RpcServices, ServiceMethod{TRequest, TReply}, TRequest)"/>
    public static ReadFetcher<TRequest, TReply> Fetch<TRequest, TReply>(this RpcServices services, ServiceMethod<TRequest, TReply> method)
        where TRequest : QueryRequest => request => services.ReadAsync(method, request);

    /// <inheritdoc cref="ReadAsync{TRequest, TReply}(AgentCache, CacheType{TRequest, TReply}, TRequest)"/>
    public static ReadFetcher<TRequest, TReply> Fetch<TRequest, TReply>(this AgentCache cache, CacheType<TRequest, TReply> type)
        where TRequest : QueryRequest => request => cache.ReadAsync(type, request);

    /// <summary>Reads a KV prefix: a blocking query from the change feed, and any other by RPC.</summary>
    public static ReadFetcher<KeyRequest, IReadOnlyList<KvRow>> Fetch(this RpcServices services, KvListReader lists) => request =>
        request.MinQueryIndex == 0 ? services.ReadAsync(KvsMethods.List, request)
        : request.LimitsStaleness() ? ReadFreshEnoughAsync(services, KvsMethods.List, request, lists.ReadAsync(request))
        : lists.ReadAsync(request);

    /// <inheritdoc cref="ReadOrStaleAsync"/>
    public static ReadFetcher<TRequest, TReply> FetchOrStale<TRequest, TReply>(
        this RpcServices services, ServiceMethod<TRequest, TReply> method)
        where TRequest : QueryRequest => request => services.ReadOrStaleAsync(method, request);

    /// <summary>Reads by RPC, and retries on the leader if the result is staler than the request allows.</summary>
    public static ValueTask<RpcResult<TReply>> ReadAsync<TRequest, TReply>(
        this RpcServices services, ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest => request.LimitsStaleness()
        ? ReadFreshEnoughAsync(services, method, request, services.CallAsync(method, request)) : services.CallAsync(method, request);

    /// <summary>Reads from the agent cache if the request allows it, and by RPC otherwise.</summary>
    public static ValueTask<RpcResult<TReply>> ReadAsync<TRequest, TReply>(
        this AgentCache cache, CacheType<TRequest, TReply> type, TRequest request)
        where TRequest : QueryRequest =>
        request.UseCache ? ReadCachedAsync(cache, type, request) : cache.Services.ReadAsync(type.Method, request);

    /// <summary>Reads by RPC, and retries as a stale read if there is no leader.</summary>
    public static async ValueTask<RpcResult<TReply>> ReadOrStaleAsync<TRequest, TReply>(
        this RpcServices services, ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        request.ExtraHolds = 0;
        RpcResult<TReply> result = await services.ReadAsync(method, request);
        if (request.AllowStale || !RpcErrors.IsNoLeader(result.Error ?? "")) return result;
        request.AllowStale = true;
        return await services.ReadAsync(method, request);
    }

    /// <summary>Returns a cached result with its cache status in the query metadata.</summary>
    public static RpcResult<TReply> WithCacheStatus<TReply>(this in CacheResult<TReply> cached) => cached.Result.Error is not null
        ? cached.Result
        : RpcResult<TReply>.Ok(cached.Result.Value, cached.Result.Meta.FromCache(cached.IsHit, cached.Age));

    private static async ValueTask<RpcResult<TReply>> ReadFreshEnoughAsync<TRequest, TReply>(
        RpcServices services, ServiceMethod<TRequest, TReply> method, TRequest request, ValueTask<RpcResult<TReply>> staleRead)
        where TRequest : QueryRequest
    {
        RpcResult<TReply> result = await staleRead;
        return result.Error is null && request.IsTooStale(result.Meta.LastContact)
            ? await ReadFromLeaderAsync(services, method, request) : result;
    }

    private static async ValueTask<RpcResult<TReply>> ReadCachedAsync<TRequest, TReply>(
        AgentCache cache, CacheType<TRequest, TReply> type, TRequest request)
        where TRequest : QueryRequest
    {
        CacheResult<TReply> cached = await cache.GetAsync(type, request);
        if (cached.Result.Error is not null || !request.IsTooStale(cached.Result.Meta.LastContact + cached.Age))
            return cached.WithCacheStatus();
        // The request has already waited for a change.
        request.MinQueryIndex = 0;
        return await ReadFromLeaderAsync(cache.Services, type.Method, request);
    }

    private static ValueTask<RpcResult<TReply>> ReadFromLeaderAsync<TRequest, TReply>(
        RpcServices services, ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        request.RequireLeader();
        return services.CallAsync(method, request);
    }
}
