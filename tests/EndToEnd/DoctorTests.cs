using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests what <c>doctor</c> reports about running agents.</summary>
public sealed class DoctorTests
{
    [Fact]
    public async Task Healthy_server_passes_and_a_critical_service_is_reported()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"ports":{"grpc":8502}}""" });
        await Until.True(
            async () => (await agent.Api.Get("/v1/health/node/n1")).Text.Contains("passing", StringComparison.Ordinal), "the node is registered");
        CommandResult first = await agent.Run("doctor", "-format=json");
        using (JsonDocument document = JsonDocument.Parse(first.Out))
        {
            JsonElement found = document.RootElement;
            Assert.True(found.GetProperty("Unseen").GetArrayLength() == 0, first.Out);
            JsonElement only = Assert.Single(found.GetProperty("Findings").EnumerateArray());
            Assert.Contains("ports.grpc", only.GetProperty("Message").GetString(), StringComparison.Ordinal);
            Assert.Equal(
                ["certificates", "clocks", "disks", "gossip keys", "quorum", "services", "settings", "versions"],
                found.GetProperty("Seen").EnumerateArray().Select(static each => each.GetString()));
        }

        (await agent.Api.Put("/v1/agent/service/register", """{"Name":"web","Port":80,"Check":{"TTL":"10m"}}""")).Expect(200);
        await Until.True(
            async () => (await agent.Run("doctor")).Out.Contains("WARNING   services: web on n1 is critical; no passing update for TTL check", StringComparison.Ordinal),
            "the service is found");
    }

    [Fact]
    public async Task Unreachable_agent_is_reported()
    {
        CommandResult result = await CommandResult.Of(["doctor", $"-http-addr=127.0.0.1:{Ports.Free()}"]);
        Assert.Equal(1, result.Exit);
        Assert.StartsWith("UNSEEN    everything: cannot reach the agent: ", result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Service_denied_by_the_catalog_is_reported_until_it_syncs()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = """{"acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"root","agent":"root"}},"service":{"name":"web"}}""",
        });
        await Until.True(() => SaysAsync(agent, "CRITICAL  services: n1 cannot sync service web to the catalog: Permission denied"), "it is found");
        (await agent.Api.Put("/v1/agent/service/register?token=root", """{"Name":"web"}""")).Expect(200);
        await Until.True(async () => !await SaysAsync(agent, "cannot sync"), "it is taken");
    }

    [Fact]
    public async Task Uninitialized_CA_is_reported()
    {
        // The CA waits for a primary datacenter that does not exist.
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"connect":{"enabled":true},"primary_datacenter":"away"}""" });
        await Until.True(() => SaysAsync(agent, "CRITICAL  certificates: the Connect CA is not initialized"), "it is found");
    }

    private static async Task<bool> SaysAsync(Agent agent, string text) =>
        (await agent.Run("doctor", "-token=root")).Out.Contains(text, StringComparison.Ordinal);
}
