using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Tests.Http;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary><c>http_config.block_endpoints</c> covers the routes that were added after Consul 1.10.</summary>
public sealed class BlockedEndpointTests
{
    [Fact]
    public async Task Every_newer_route_names_the_older_routes_to_its_data()
    {
        await using ExampleAgent agent = await ExampleAgent.StartAsync();
        string[] newer =
        [
            .. ApiDescription.Instance.Operations.Where(static operation => operation.Block["origin"].Length > 0)
                .Select(operation => agent.Routes.Match(operation.SamplePath)!.Pattern),
        ];
        ReferencePage.AssertNone(
            newer.Except(BlockedEndpoints.OlderRoutes.Keys).Select(static pattern => $"{pattern} escapes block_endpoints"),
            "Add it to BlockedEndpoints.OlderRoutes, with the older routes that read or change the same data.");
        Assert.All(
            BlockedEndpoints.OlderRoutes.SelectMany(static entry => entry.Value.Append(entry.Key)),
            pattern => Assert.Equal(pattern, agent.Routes.Match(pattern)?.Pattern));
    }

    [Theory]
    [InlineData("/v1/kv", "/v1/stream/kv/?recurse", 403)]
    [InlineData("/v1/kv/", "/v1/kv-history/a", 403)]
    [InlineData("/v1/kv/", "/v1/kv-rollback/a", 403)]
    [InlineData("/v1/kv/", "/v1/internal/ui/keys", 403)]
    [InlineData("/v1/kv/secret/", "/v1/stream/kv/%73ecret/a", 403)]
    [InlineData("/v1/kv/secret/", "/v1/internal/ui/keys?prefix=secret/", 403)]
    [InlineData("/v1/kv/secret/", "/v1/stream/kv/public/a", 200)]
    [InlineData("/v1/health", "/v1/stream/health/service/web", 403)]
    [InlineData("/v1/health/service/db", "/v1/stream/health/service/web", 200)]
    [InlineData("/v1/kv", "/v1/stream/health/service/web", 200)]
    [InlineData("/v1/stream", "/v1/stream/kv/a", 403)]
    [InlineData("/v1/stream", "/v1/kv-history/a", 200)]
    public async Task Prefix_blocks_the_newer_routes_to_the_same_data(string blocked, string target, int status)
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            static routes =>
            {
                foreach (string pattern in BlockedEndpoints.OlderRoutes.Keys) routes.Add(pattern, "GET", RespondAsync);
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
