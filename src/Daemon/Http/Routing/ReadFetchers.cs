using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Rpc;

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

    /// <inheritdoc cref="ReadOrStaleAsync"/>
    public static ReadFetcher<TRequest, TReply> FetchOrStale<TRequest, TReply>(
        this RpcServices services, ServiceMethod<TRequest, TReply> method)
        where TRequest : QueryRequest => request => services.ReadOrStaleAsync(method, request);

    /// <summary>Reads by RPC, and retries on the leader if the result is staler than the request allows.</summary>
    public static ValueTask<RpcResult<TReply>> ReadAsync<TRequest, TReply>(
        this RpcServices services, ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest =>
        LimitsStaleness(request) ? ReadFreshEnoughAsync(services, method, request) : services.CallAsync(method, request);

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
        RpcServices services, ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        RpcResult<TReply> result = await services.CallAsync(method, request);
        return IsTooStale(request, result) ? await ReadFromLeaderAsync(services, method, request) : result;
    }

    private static async ValueTask<RpcResult<TReply>> ReadCachedAsync<TRequest, TReply>(
        AgentCache cache, CacheType<TRequest, TReply> type, TRequest request)
        where TRequest : QueryRequest
    {
        if (!cache.TryGet(type, request, out CacheResult<TReply> cached)) cached = await cache.WaitAsync(type, request);
        return IsTooStale(request, cached.Result)
            ? await ReadFromLeaderAsync(cache.Services, type.Method, request) : cached.WithCacheStatus();
    }

    private static ValueTask<RpcResult<TReply>> ReadFromLeaderAsync<TRequest, TReply>(
        RpcServices services, ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        request.AllowStale = false;
        request.MaxStale = default;
        return services.CallAsync(method, request);
    }

    private static bool LimitsStaleness(QueryRequest request) => request.AllowStale && request.MaxStale > TimeSpan.Zero;

    private static bool IsTooStale<TReply>(QueryRequest request, in RpcResult<TReply> result) =>
        LimitsStaleness(request) && result.Error is null && result.Meta.LastContact > request.MaxStale;
}
