using System.Globalization;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/agent/connect/ca/</c>: the leaf certificates and CA roots for proxies on this host.</summary>
/// <remarks>As in Consul, only the servers' <c>connect.enabled</c> matters.</remarks>
internal sealed class AgentConnectEndpoint(AgentCache cache, LeafCertificates leaves)
{
    private readonly ReadRoute<DcSpecificRequest, IndexedCARoots> _roots =
        ConnectCaEndpoint.CreateRootsRoute(cache.Fetch(CacheTypes.ConnectCaRoots));

    private readonly BlockingRead<LeafRequest, IssuedCert> _leaf = new(
        fetch: async request => (await leaves.GetAsync(request)).WithCacheStatus(),
        render: static (response, _, leaf) => response.WithCacheStatus()
            .WithHeader("X-Consul-Index", leaf.ModifyIndex.ToString(CultureInfo.InvariantCulture)).JsonAsync(leaf, RecordJson.Write));

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/agent/connect/ca/roots", "GET", RootsAsync);
        routes.Add("/v1/agent/connect/ca/leaf/", "GET", LeafAsync, new() { Argument = PathArgument.Service });
    }

    private ValueTask RootsAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!_roots.TryParse(exchange, request)) return default;
        // The roots are public, so drop the token to let all callers share one cache entry.
        request.Token = "";
        request.UseCache = true;
        request.Cancellation = exchange.Aborted;
        return _roots.ServeAsync(exchange, request);
    }

    private ValueTask LeafAsync(HttpExchange exchange)
    {
        var options = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(options)) return default;
        if (exchange.ArgumentIsEmpty)
        {
            exchange.Error("URI must be either service or agent");
            return default;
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
        return _leaf.ServeAsync(exchange, request, isBlocking: request.MinIndex > 0);
    }
}
