using System.Globalization;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/agent/connect/ca/</c>: the leaf certificates and CA roots for proxies on this host.</summary>
/// <param name="isEnabled">Whether Connect is enabled on this agent.</param>
internal sealed class AgentConnectEndpoint(AgentCache cache, LeafCertificates leaves, bool isEnabled)
{
    public void Map(RouteTable routes)
    {
        routes.Add("/v1/agent/connect/ca/roots", "GET", IfEnabled(RootsAsync));
        routes.Add("/v1/agent/connect/ca/leaf/", "GET", IfEnabled(LeafAsync));
    }

    private HttpHandler IfEnabled(HttpHandler handler) => isEnabled ? handler : static exchange =>
    {
        exchange.Error(PrimaryRouting.MeshDisabled);
        return default;
    };

    private async ValueTask RootsAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request) || !ConnectCaEndpoint.TryReadPem(exchange, out bool isPem)) return;
        // The roots are public, so drop the token to let all callers share one cache entry.
        request.Token = "";
        request.UseCache = true;
        RpcResult<IndexedCARoots> result = await exchange.ReadAsync(cache, CacheTypes.ConnectCaRoots, request);
        if (isPem && result.Error is null) ConnectCaEndpoint.AnswerPem(exchange, result.Value);
        else if (exchange.Succeeds(result)) exchange.Json(result.Value, RecordJson.Write);
    }

    private async ValueTask LeafAsync(HttpExchange exchange)
    {
        var options = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(options)) return;
        if (exchange.ArgumentIsEmpty)
        {
            exchange.Error("URI must be either service or agent");
            return;
        }

        var request = new LeafRequest
        {
            Datacenter = options.Datacenter,
            Token = options.Token,
            Service = exchange.Argument,
            MinIndex = options.MinQueryIndex,
            Wait = options.MaxQueryTime,
            Cancellation = options.Cancellation,
        };
        CacheResult<IssuedCert> answer = await exchange.WaitAsync(() => leaves.GetAsync(request), HttpExchange.AsleepInCache<IssuedCert>());
        if (answer.Result.Error is { } error)
        {
            exchange.Error(error);
            return;
        }

        exchange.SetCacheHeaders(answer.IsHit, answer.Age);
        exchange.Headers["X-Consul-Index"] = answer.Result.Value.ModifyIndex.ToString(CultureInfo.InvariantCulture);
        exchange.Json(answer.Result.Value, RecordJson.Write);
    }
}
