using System.Text.Json;
using System.Text.RegularExpressions;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests <c>agent -dev -demo</c>.</summary>
public sealed class DemoTests
{
    [Fact]
    public async Task Sample_data_is_complete_when_the_api_opens()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Server = false, Flags = ["-dev", "-demo"] });
        Assert.Equal(6, (await agent.Api.Get("/v1/connect/intentions")).Json.GetArrayLength());
        Assert.Equal(["passing", "passing", "passing"], await ReadStatusesAsync(agent, "storefront"));
        Assert.Equal(["passing", "passing", "critical"], await ReadStatusesAsync(agent, "api"));
        Assert.Equal(["critical", "critical"], await ReadStatusesAsync(agent, "payments"));
        Assert.Equal(2, (await DnsClient.QueryAsync(agent.DnsPort, "api.service.consul", "A")).Answers.Length);
        Assert.Equal("5s", (await agent.Api.Get("/v1/kv/config/api/timeout?raw")).Text);
        Assert.False((await agent.Api.Get("/v1/connect/intentions/check?source=storefront&destination=payments")).Json.GetProperty("Allowed").GetBoolean());
        // The agent runs no check, so it dials nothing.
        Assert.Empty((await agent.Api.Get("/v1/agent/checks")).Json.EnumerateObject());
    }

    [Fact]
    public async Task Sample_topology_has_allowed_and_denied_connections()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Server = false, Flags = ["-dev", "-demo"] });
        Assert.Equal([("storefront", true)], await ReadTopologyAsync(agent, "api", "Downstreams"));
        Assert.Equal([("cache", true), ("database", true), ("payments", true)], await ReadTopologyAsync(agent, "api", "Upstreams"));
        Assert.Equal([("api", true), ("database", false)], await ReadTopologyAsync(agent, "storefront", "Upstreams"));
    }

    [Fact]
    public async Task Lone_development_agent_responds_to_leave_and_exits_without_draining()
    {
        const string Config = """{"performance":{"leave_drain_time":"1h"}}""";
        using Agent agent = await Agent.StartAsync(new AgentOptions { Server = false, Config = Config, Flags = ["-dev", "-demo"] });
        Assert.Equal("Graceful leave complete\n", (await CommandResult.Create(["leave", $"-http-addr={agent.HttpAddress}"])).Out);
        Assert.Equal(0, await agent.WaitForExit());
    }

    [Theory]
    [InlineData("1.10")]
    [InlineData("1.21")]
    public async Task Sample_data_is_written_with_the_initial_management_token(string apiVersion)
    {
        const string Config = """{"acl":{"enabled":true,"default_policy":"deny","tokens":{"initial_management":"root"}}}""";
        using Agent agent = await Agent.StartAsync(
            new AgentOptions { Server = false, Config = Config, Flags = ["-dev", "-demo", $"-api-version={apiVersion}"] });
        Assert.Equal(6, (await agent.Api.Get("/v1/connect/intentions?token=root")).Json.GetArrayLength());
        Assert.Equal("5s", (await agent.Api.Get("/v1/kv/config/api/timeout?raw&token=root")).Text);
        Assert.Equal(403, (await agent.Api.Get("/v1/kv/config/api/timeout")).Status);
    }

    [Fact]
    public async Task Start_ends_with_the_addresses_and_has_no_warning()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Server = false, Flags = ["-dev", "-demo", "-api-version=1.21"] });
        await Until.True(() => agent.Output.Contains("Try: "), "the hints");

        string url = $"http://{agent.HttpAddress}";
        // Background work can log between the hints.
        string hints = $"(?s)Consul agent running!.*The HTTP API is at {url}\n.*The web UI is at {url}/ui/\n"
            + $".*DNS is at 127.0.0.1:{agent.DnsPort}\n.*Try: consul-fast catalog services -http-addr={url}\n";
        Assert.True(Regex.IsMatch(agent.Output.Text, hints), agent.Output.Text);
        // The agent inherits the variables that name the test peers, and warns of them.
        Assert.DoesNotMatch(@"\[(WARN|ERROR)\](?! +agent: environment variable)", agent.Output.Text);
    }

    [Fact]
    public async Task Demo_requires_dev_mode()
    {
        using var agent = Agent.Launch(new AgentOptions { Flags = ["-demo"] });
        Assert.Equal(1, await agent.WaitForExit());
        Assert.Contains("-demo requires -dev", agent.Output.Text);
        Assert.False(Directory.Exists(agent.DataDir));
    }

    private static async Task<IEnumerable<(string, bool)>> ReadTopologyAsync(Agent agent, string service, string direction) =>
        (await agent.Api.Get($"/v1/internal/ui/service-topology/{service}?kind=")).Json.GetProperty(direction).EnumerateArray()
        .Select(static peer => (peer.GetProperty("Name").GetString()!, peer.GetProperty("Intention").GetProperty("Allowed").GetBoolean()))
        .Order();

    private static async Task<string[]> ReadStatusesAsync(Agent agent, string service)
    {
        JsonElement checks = (await agent.Api.Get($"/v1/health/checks/{service}")).Json;
        return [.. checks.EnumerateArray().Select(static check => check.GetProperty("Status").GetString()!)];
    }
}
