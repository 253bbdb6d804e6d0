using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Callers are informed when ACLs deny a request or filter its results.</summary>
public sealed class DenialTests : IDisposable
{
    private const string Access = """
        "acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"root","agent":"root"}}
        """;

    private const string Accessor = "11111111-1111-1111-1111-111111111111";
    private const string Secret = "22222222-2222-2222-2222-222222222222";
    private const string Filtered = "X-Consul-Results-Filtered-By-ACLs";

    private readonly Cluster _cluster = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public void Dispose()
    {
        _http.Dispose();
        _cluster.Dispose();
    }

    [Fact]
    public async Task Servers_and_clients_report_missing_permissions_and_filtered_results()
    {
        Agent server = await _cluster.ServerAsync("s1", Access);
        Agent client = await _cluster.ClientAsync("c1", Access, $"-retry-join={server.LanAddress}");
        await Until.True(async () => (await server.Api.Put("/v1/kv/k?token=root", "1")).Status == 200, "the token works");
        await Until.True(async () => (await client.Api.Get("/v1/catalog/nodes?token=root")).Text.Contains("s1", StringComparison.Ordinal), "a node");
        string token = $$"""{"AccessorID":"{{Accessor}}","SecretID":"{{Secret}}","NodeIdentities":[{"NodeName":"x","Datacenter":"dc1"}]}""";
        (await server.Api.Put("/v1/acl/token?token=root", token)).Expect(200);
        foreach (Agent agent in (Agent[])[server, client])
        {
            Assert.EndsWith("Permission denied", (await agent.Api.Get("/v1/kv/k")).Expect(403).Text, StringComparison.Ordinal);
            Assert.EndsWith(
                $"Permission denied: token with AccessorID '{Accessor}' lacks permission 'key:write' on \"No\\x20cluster\\x20leader\")\n",
                (await agent.Run("kv", "put", $"-token={Secret}", "No cluster leader")).Error, StringComparison.Ordinal);
            Assert.StartsWith(
                $"anonymous token lacks permission 'agent:read' on \"{agent.Name}\". ", await HeaderAsync(agent, "agent/self", "X-Consul-Denied"),
                StringComparison.Ordinal);
            Assert.Contains(
                "'service:write' on \"web\"", (await agent.Run("config", "delete", "-kind=service-defaults", "-name=web")).Error, StringComparison.Ordinal);
            foreach (string list in (string[])["catalog/nodes?", "catalog/node/s1?", "internal/ui/services?", "kv/?recurse&", "kv/?keys&"])
            {
                Assert.Equal((list, "true"), (list, await HeaderAsync(agent, $"{list}token={Secret}", Filtered)));
                Assert.Null(await HeaderAsync(agent, $"{list}token=root", Filtered));
                Assert.Null(await HeaderAsync(agent, list, Filtered));
            }
        }
    }

    private async Task<string?> HeaderAsync(Agent agent, string path, string name)
    {
        using HttpResponseMessage response = await _http.GetAsync(new Uri($"http://{agent.HttpAddress}/v1/{path}"));
        return response.Headers.TryGetValues(name, out IEnumerable<string>? values) ? values.Single() : null;
    }
}
