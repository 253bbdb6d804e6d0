using Consul.Fast.EndToEnd.Tests.Manual;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>
/// Compares the manual's table of 429 responses with real ones. The tests of floods, connection limits, request limits and autopilot
/// check their own rows.
/// </summary>
public sealed class OverloadTableTests
{
    [Fact]
    public async Task Rpc_rate_limit_has_an_empty_body()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"limits":{"rpc_rate":0.001,"rpc_max_burst":2000}}""" });
        AssertRow("limits.rpc_rate", await RepeatUntilRejectedAsync(agent, "/v1/catalog/node/"));
    }

    [Fact]
    public async Task Signing_rate_limit_is_429_only_on_the_leader()
    {
        const string Leaf = "/v1/agent/connect/ca/leaf/";
        using var cluster = new Cluster();
        Agent server = await cluster.ServerAsync("s1", """ "connect":{"enabled":true,"ca_config":{"csr_max_per_second":0.001}} """);
        Agent client = await cluster.JoinedClientAsync("c1", server);
        await Until.True(async () => (await server.Api.Get(Leaf + "first")).Status is 200 or 429, "the CA");

        AssertRow("CSRMaxPerSecond", await RepeatUntilRejectedAsync(server, Leaf));
        AssertRow("CSRMaxPerSecond", (await RepeatUntilRejectedAsync(client, Leaf)).Expect(500).Text);
    }

    [Fact]
    public async Task Instance_with_a_warning_is_429()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions());
        (await agent.Api.Put("/v1/agent/service/register", """{"Name":"web","Check":{"TTL":"1h","Status":"warning"}}""")).Expect(200);
        foreach (string path in new[] { "name/web", "id/web", "id/web?format=text" })
            AssertRow("/v1/agent/health/service", await agent.Api.Get($"/v1/agent/health/service/{path}"));
    }

    internal static void AssertRow(string cause, AgentResponse response) => AssertRow(cause, response.Expect(429).Text);

    /// <summary>Asserts that a body has the text of the row that mentions the cause, or is empty if the row quotes none.</summary>
    internal static void AssertRow(string cause, string body)
    {
        string row = Assert.Single(
            Guide.Read("docs/reference/errors.md").Split('\n'),
            line => line.StartsWith('|') && line.Contains(cause, StringComparison.Ordinal));
        if (row.Split('|')[1].Split('`') is [_, var text, _]) Assert.Contains(text, body, StringComparison.Ordinal);
        else Assert.Empty(body);
    }

    /// <summary>Each request names another object, so that no cache serves it.</summary>
    private static async Task<AgentResponse> RepeatUntilRejectedAsync(Agent agent, string path)
    {
        for (int i = 0; i < 3000; i++)
        {
            if (await agent.Api.Get($"{path}name-{i}") is { Status: not 200 } response) return response;
        }

        throw new InvalidOperationException($"No request for {path} was rejected.");
    }
}
