using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>Reads from the primary datacenter and tracks one blocking query there. Each consumer has its own instance.</summary>
/// <param name="token">Returns the token to send with each request.</param>
internal sealed class PrimaryReader(IServerContext server, DatacenterCaller others, Func<string> token, ILogger logger)
{
    /// <summary>How long a blocking query stays parked before its index is checked once.</summary>
    private static readonly TimeSpan s_checkDelay = TimeSpan.FromSeconds(2);

    private bool _blocks;

    /// <summary>The index of the last result of <see cref="WatchAsync"/>.</summary>
    public ulong Index { get; private set; }

    /// <summary>Makes the next <see cref="WatchAsync"/> return without waiting for a change.</summary>
    public void SkipNextWait() => _blocks = false;

    public ValueTask<RpcResult<TReply>> ReadAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        request.Datacenter = server.Acl.Primary;
        request.Token = token();
        request.MayUseFreeMemory = true;
        return others.CallAsync(method, request, request.Datacenter);
    }

    /// <summary>
    /// Returns the result when it changes or the wait time ends. Callers must compare results by content: a snapshot restore changes
    /// content without raising any index.
    /// </summary>
    public async ValueTask<RpcResult<TReply>> WatchAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        RpcResult<TReply> result = _blocks ? await BlockAsync(method, request) : await ReadMonotonicAsync(method, request);
        _blocks = result.Error is null;
        if (result.Error is not null) return result;
        if (result.Meta.Index < Index) ReplicationLog.MovedBackwards(logger, method.Name, Index, result.Meta.Index);
        Index = result.Meta.Index;
        return result;
    }

    /// <summary>
    /// Consul 1.10 does not wake a query that starts after a snapshot restore, and it wakes a parked query with the result from before the
    /// restore. One non-blocking read while the query is parked finds a restore that happened before the query started.
    /// </summary>
    private async ValueTask<RpcResult<TReply>> BlockAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(request.Cancellation);
        var blocking = (TRequest)request.Copy();
        blocking.MinQueryIndex = Index;
        blocking.Cancellation = stop.Token;
        Task<RpcResult<TReply>> parked = ReadMonotonicAsync(method, blocking).AsTask();
        await parked.WaitAtMostAsync(s_checkDelay, server.Time, stop.Token);
        if (parked.IsCompleted || stop.IsCancellationRequested) return await parked;
        RpcResult<TReply> current = await ReadMonotonicAsync(method, request);
        if (current.Error is null && current.Meta.Index == Index) return await parked;
        await stop.CancelAsync();
        await parked;
        return current;
    }

    /// <summary>
    /// Accepts a lower index only from the leader. A stale result with a lower index can come from a lagging server, and replicating that
    /// result would undo newer changes.
    /// </summary>
    private async ValueTask<RpcResult<TReply>> ReadMonotonicAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        RpcResult<TReply> result = await ReadAsync(method, request);
        if (result.Error is not null || result.Meta.Index >= Index || !request.AllowStale) return result;
        request.AllowStale = false;
        request.MinQueryIndex = 0;
        return await ReadAsync(method, request);
    }
}
