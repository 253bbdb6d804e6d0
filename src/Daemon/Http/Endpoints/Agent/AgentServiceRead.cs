using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>GET /v1/agent/service/:id</c>, which blocks on the service's content hash instead of an index.</summary>
internal sealed class AgentServiceRead(LocalAgent agent, string datacenter, TimeProvider time, AgentAuthorization authorization)
{
    private static readonly TimeSpan WaitDefault = TimeSpan.FromSeconds(300);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(600);

    public Func<HttpExchange, Authorizer, ValueTask> CreateHandler()
    {
        var read = new BlockingRead<Query, NodeService?>(FetchAsync, RenderAsync);
        return (exchange, caller) =>
            Parse(exchange, caller) is { } query ? read.ServeAsync(exchange, query, isBlocking: query.KnownHash.Length > 0) : default;
    }

    /// <summary>Returns null if an error response has been set.</summary>
    private static Query? Parse(HttpExchange exchange, Authorizer caller)
    {
        if (exchange.RejectsNamespace()) return null;
        long waitNs = 0;
        if (exchange.Query.Get("wait") is { Length: > 0 } wait && !GoDuration.TryParse(wait, out waitNs, out _))
        {
            exchange.Text(StatusCodes.Status400BadRequest, "Invalid wait time");
            return null;
        }

        TimeSpan limit = waitNs <= 0 ? WaitDefault : GoDuration.ToTimeSpan(waitNs);
        if (limit > WaitMax) limit = WaitMax;
        limit *= 1 + (Random.Shared.NextDouble() / 16);
        string hash = exchange.Query.Get("hash") ?? "";
        return new Query(exchange.Argument, hash, limit, exchange.Token(), caller, exchange.Options.ApiVersion, exchange.Aborted);
    }

    private async ValueTask<RpcResult<NodeService?>> FetchAsync(Query query)
    {
        NodeService? service = await FindChangedAsync(query);
        (string? error, Authorizer current) = await authorization.ReauthorizeAsync(query.Token, query.Caller);
        if (error is not null) return RpcResult<NodeService?>.Fail(error);
        return service is null || current.MayRead(AccessResource.Service, service.Service)
            ? RpcResult<NodeService?>.Ok(service)
            : RpcResult<NodeService?>.Fail(await authorization.ExplainServiceDenialAsync(query.Token, service.Service));
    }

    /// <summary>
    /// Blocks until the service's content hash differs from the known hash or the wait times out, then returns the service. Returns
    /// immediately if the caller lacks read permission.
    /// </summary>
    private async ValueTask<NodeService?> FindChangedAsync(Query query)
    {
        long start = time.GetTimestamp();
        while (agent.State.WatchService(query.Id) is var (service, changed))
        {
            TimeSpan left = query.Limit - time.GetElapsedTime(start);
            bool waits = query.KnownHash.Length > 0 && left > TimeSpan.Zero && !query.Cancellation.IsCancellationRequested
                && query.Caller.MayRead(AccessResource.Service, service.Service)
                && ServiceContentHash.Compute(service, query.Version) == query.KnownHash;
            if (!waits) return service;
            await changed.WaitAsync(left, time, query.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return null;
    }

    private ValueTask RenderAsync(ReadResponse response, Query query, NodeService? service)
    {
        if (service is null) return response.NotFoundAsync($"unknown service ID: {query.Id}");
        string hash = ServiceContentHash.Compute(service, query.Version);
        return response.WithHeader("X-Consul-Contenthash", hash).JsonAsync(
            (service, datacenter, hash),
            static (writer, value) => AgentServiceJson.Write(writer, value.service, value.datacenter, value.hash));
    }

    /// <param name="KnownHash">Empty if the request does not block.</param>
    private sealed record Query(
        string Id, string KnownHash, TimeSpan Limit, string Token, Authorizer Caller, ApiVersion Version, CancellationToken Cancellation);
}
