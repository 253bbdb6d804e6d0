using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Tests.Http;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary><c>http_config.block_endpoints</c> covers the routes that were added after Consul 1.10.</summary>
public sealed class BlockedEndpointTests(DeclaredRoutes declared) : IClassFixture<DeclaredRoutes>
{
    [Fact]
    public void Every_newer_route_names_the_older_routes_to_its_data()
    {
        IEnumerable<Route> newer = ApiDescription.Instance.Operations.Where(static operation => operation.Block["origin"].Length > 0)
            .Select(operation => declared.Table.Match(operation.SamplePath)!);
        ReferencePage.AssertNone(
            newer.Where(static route => route.Traits.BlockedWith is null).Select(static route => $"{route.Pattern} escapes block_endpoints"),
            "Declare BlockedWith on the route, with the older routes that read or change the same data.");
        Assert.All(
            declared.Table.Routes.SelectMany(static route => route.Traits.BlockedWith ?? []),
            pattern => Assert.Equal(pattern, declared.Table.Match(pattern)?.Pattern));
    }

    [Theory]
    [InlineData("/v1/kv", "/v1/stream/kv/?recurse", 403)]
    [InlineData("/v1/kv/", "/v1/kv-history/a", 403)]
    [InlineData("/v1/kv/", "/v1/kv-refresh/a", 403)]
    [InlineData("/v1/kv/", "/v1/kv-rollback/a", 403)]
    [InlineData("/v1/kv/", "/v1/internal/ui/keys", 403)]
    [InlineData("/v1/kv/secret/", "/v1/stream/kv/%73ecret/a", 403)]
    [InlineData("/v1/kv/secret/", "/v1/internal/ui/keys?prefix=secret/", 403)]
    [InlineData("/v1/kv/secret/", "/v1/stream/kv/public/a", 200)]
    [InlineData("/v1/health", "/v1/stream/health/service/web", 403)]
    [InlineData("/v1/health/service/db", "/v1/stream/health/service/web", 200)]
    [InlineData("/v1/kv", "/v1/stream/health/service/web", 200)]
    [InlineData("/v1/peering", "/v1/operator/peering-health", 403)]
    [InlineData("/v1/peerings", "/v1/operator/peering-health", 403)]
    [InlineData("/v1/peering/", "/v1/operator/peering-resume/east", 403)]
    [InlineData("/v1/stream", "/v1/stream/kv/a", 403)]
    [InlineData("/v1/stream", "/v1/kv-history/a", 200)]
    public async Task Prefix_blocks_the_newer_routes_to_the_same_data(string blocked, string target, int status)
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            routes =>
            {
                foreach (Route route in declared.Table.Routes.Where(static route => route.IsApi))
                    routes.Add(route.Pattern, "GET", RespondAsync, route.Traits);
            },
            new HttpOptions { Http = new() { BlockEndpoints = [blocked] } });
        Assert.Equal(status, (await server.GetRawAsync(target)).Status);

        static ValueTask RespondAsync(HttpExchange exchange)
        {
            exchange.Empty();
            return default;
        }
    }
}
