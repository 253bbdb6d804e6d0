using System.Globalization;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Http;

/// <content>Reads from the servers or the agent cache. Blocking reads may be parked.</content>
internal sealed partial class HttpExchange
{
    /// <summary>Performs a read, and retries it on the leader if the result is staler than the request allows.</summary>
    public ValueTask<RpcResult<TReply>> ReadAsync<TRequest, TReply>(
        RpcServices services, ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest => request.AllowStale && request.MaxStale > TimeSpan.Zero
            ? ReadFreshEnoughAsync(services, method, request) : CallAsync(services, method, request);

    /// <summary>Performs a read, from the agent cache if the request allows it.</summary>
    public ValueTask<RpcResult<TReply>> ReadAsync<TRequest, TReply>(AgentCache cache, CacheType<TRequest, TReply> type, TRequest request)
        where TRequest : QueryRequest =>
        request.UseCache ? ReadKeptAsync(cache, type, request) : ReadAsync(cache.Services, type.Method, request);

    /// <summary>Sets the cache headers: hit or miss, and the age of a hit.</summary>
    public void SetCacheHeaders(bool isHit, TimeSpan age)
    {
        Headers["X-Cache"] = isHit ? "HIT" : "MISS";
        if (isHit) Headers["Age"] = age < TimeSpan.FromSeconds(1) ? "0" : ((long)age.TotalSeconds).ToString(CultureInfo.InvariantCulture);
    }

    private ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(
        RpcServices services, ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        if (request.MinQueryIndex == 0) return services.CallAsync(method, request);
        if (TryWake(request, out ValueTask<RpcResult<TReply>> woken)) return woken;
        return SleepOn(request, services.CallAsync(method, request));
    }

    private async ValueTask<RpcResult<TReply>> ReadFreshEnoughAsync<TRequest, TReply>(
        RpcServices services, ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        RpcResult<TReply> result = await CallAsync(services, method, request);
        return IsTooStale(request, result) ? await services.CallAsync(method, request) : result;
    }

    private async ValueTask<RpcResult<TReply>> ReadKeptAsync<TRequest, TReply>(
        AgentCache cache, CacheType<TRequest, TReply> type, TRequest request)
        where TRequest : QueryRequest
    {
        CacheResult<TReply> answer = await AskAsync(cache, type, request);
        if (answer.Result.Error is not null) return answer.Result;
        if (IsTooStale(request, answer.Result)) return await cache.Services.CallAsync(type.Method, request);
        SetCacheHeaders(answer.IsHit, answer.Age);
        // The next request gets the same row objects from the cache.
        request.IsAnsweredHere = true;
        return answer.Result;
    }

    private ValueTask<CacheResult<TReply>> AskAsync<TRequest, TReply>(AgentCache cache, CacheType<TRequest, TReply> type, TRequest request)
        where TRequest : QueryRequest
    {
        if (TryWake(request, out ValueTask<CacheResult<TReply>> woken)) return woken;
        if (cache.TryGet(type, request, out CacheResult<TReply> kept)) return new(kept);
        request.Cancellation = Aborted;
        return SleepOn(request, cache.WaitAsync(type, request), AsleepInCache<TReply>());
    }

    /// <summary>Returns whether a result is staler than the request allows. If so, updates the request for a retry on the leader.</summary>
    private bool IsTooStale<T>(QueryRequest request, in RpcResult<T> result)
    {
        if (request.MaxStale <= TimeSpan.Zero || !request.AllowStale) return false;
        if (result.Error is not null || result.Meta.LastContact <= request.MaxStale) return false;
        request.AllowStale = false;
        request.MaxStale = default;
        request.IsAnsweredHere = false;
        _mode = LeaderMode;
        return true;
    }
}
