using System.Security.Cryptography;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests what <c>doctor</c> reports about running agents.</summary>
public sealed class DoctorTests
{
    [Fact]
    public async Task Healthy_server_passes_and_a_critical_service_is_reported()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"raft_logstore":{"backend":"wal"}}""" });
        await Until.True(
            async () => (await agent.Api.Get("/v1/health/node/n1")).Text.Contains("passing", StringComparison.Ordinal), "the node is registered");
        CommandResult first = await agent.Run("doctor", "-format=json");
        using (JsonDocument document = JsonDocument.Parse(first.Out))
        {
            JsonElement found = document.RootElement;
            Assert.True(found.GetProperty("Unseen").GetArrayLength() == 0, first.Out);
            JsonElement only = Assert.Single(
                found.GetProperty("Findings").EnumerateArray(), static each => each.GetProperty("Severity").GetString() != "advisory");
            Assert.Contains("raft_logstore", only.GetProperty("Message").GetString(), StringComparison.Ordinal);
            Assert.Equal(
                ["acls", "certificates", "clocks", "disks", "dns", "gossip keys", "membership", "quorum", "services", "settings", "versions"],
                found.GetProperty("Seen").EnumerateArray().Select(static each => each.GetString()));
        }

        (await agent.Api.Put("/v1/agent/service/register", """{"Name":"web","Port":80,"Check":{"TTL":"10m"}}""")).Expect(200);
        await Until.True(
            async () => (await agent.Run("doctor")).Out.Contains(
                "WARNING   services: web has no healthy instance (1 critical): web on n1 is critical; no passing update for TTL check",
                StringComparison.Ordinal),
            "the service is found");
    }

    [Fact]
    public async Task Server_without_the_preset_has_no_backups()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions());
        CommandResult result = await agent.Run("doctor", "-only=backups");
        Assert.Equal(0, result.Exit);
        Assert.StartsWith("ADVISORY  backups: no server saves snapshots on a schedule", result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_with_the_preset_has_fresh_backups()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"preset":"recommended"}""" });
        await Until.True(async () => (await agent.Run("doctor", "-only=backups")).Out == "OK        backups\n", "the first snapshot");
    }

    [Fact]
    public async Task Unreachable_agent_is_reported()
    {
        CommandResult result = await CommandResult.Create(["doctor", $"-http-addr=127.0.0.1:{Ports.Free()}"]);
        Assert.Equal(1, result.Exit);
        Assert.StartsWith("UNKNOWN   everything: cannot reach the agent: ", result.Out, StringComparison.Ordinal);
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
        string finding = $"CRITICAL  certificates: the Connect CA on {agent.Name} cannot issue service certificates: "
            + "initialization will be deferred: primary datacenter is unreachable";
        await Until.True(() => SaysAsync(agent, finding), "it is found");
    }

    [Fact]
    public async Task Server_removed_by_autopilot_is_reported_and_blocks_the_gate_until_it_returns()
    {
        using ServerGroup group = await ServerGroup.FoundAsync(3);
        Agent leader = await group.AgreesAsync(3);
        Assert.Equal(0, (await leader.Run("doctor", "-wait", "-only=cluster", "-timeout=25s")).Exit);
        Agent lost = group.Running.Last(each => each != leader);
        await group.KillAsync(lost);
        await group.AgreesAsync(2);
        await Until.True(
            () => SaysAsync(leader, $"CRITICAL  quorum: the cluster has 2 of the 3 servers in bootstrap_expect (left or failed: {lost.Name})"),
            "the missing server is reported");
        Assert.NotEqual(0, (await leader.Run("doctor", "-wait", "-only=cluster", "-timeout=1s")).Exit);

        group.Restart(lost);
        CommandResult gate = await lost.Run("doctor", "-wait", "-only=cluster", "-timeout=25s");
        Assert.True(gate.Exit == 0, gate.Out);
        Assert.Equal(3, (await ServerGroup.PeersAsync(leader)).Count);
    }

    [Fact]
    public async Task Healthy_client_passes_and_a_failed_join_is_explained()
    {
        string key = CreateKeyFlag();
        using Agent server = await Agent.StartAsync(new AgentOptions { Flags = [key] });
        using Agent healthy = LaunchClient("healthy", key, server.LanAddress);
        using Agent wrongKey = LaunchClient("wrong-key", CreateKeyFlag(), server.LanAddress);
        using Agent wrongAddress = LaunchClient("wrong-address", key, $"127.0.0.1:{Ports.Free()}");
        CommandResult result = await healthy.Run("doctor", "-wait", "-timeout=25s");
        Assert.True(result.Exit == 0, result.Out);
        await Until.True(() => SaysAsync(wrongKey, "wrong-key cannot join the cluster: its gossip key differs"), "the key is named");
        await Until.True(() => SaysAsync(wrongAddress, "connection refused. Check the addresses in retry_join"), "the address is named");
    }

    [Fact]
    public async Task Dns_blocked_by_ACLs_is_reported_until_a_token_is_set()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = """{"acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"root","agent":"root"}}}""",
        });
        await Until.True(() => SaysAsync(agent, "ADVISORY  dns: ACLs block DNS lookups on n1: the anonymous token"), "the anonymous token is named");
        Assert.Equal(0, (await agent.Run("doctor", "-token=root", "-only=dns")).Exit);
        (await agent.Api.Get("/v1/internal/dns/access")).Expect(403);
        Assert.Contains("No token was given", (await agent.Run("kv", "get", "-recurse")).Error, StringComparison.Ordinal);
        (await agent.Api.Put("/v1/agent/token/dns?token=root", """{"Token":"unknown"}""")).Expect(200);
        Assert.True(await SaysAsync(agent, "because the dns token does not exist"));
        (await agent.Api.Put("/v1/agent/token/dns?token=root", """{"Token":"root"}""")).Expect(200);
        (await agent.Api.Put("/v1/agent/reload?token=root", "")).Expect(200);
        Assert.Equal(new CommandResult(0, "OK        dns\n", ""), await agent.Run("doctor", "-token=root", "-only=dns"));
    }

    private static string CreateKeyFlag() => $"-encrypt={Convert.ToBase64String(RandomNumberGenerator.GetBytes(32))}";

    private static Agent LaunchClient(string name, string keyFlag, string join) => Agent.Launch(new AgentOptions
    {
        Server = false,
        NodeName = name,
        Flags = [keyFlag, $"-retry-join={join}", "-retry-interval=1s", $"-node={name}", "-bind=127.0.0.1", $"-data-dir={Leftovers.NewFolder(name)}"],
    });

    private static async Task<bool> SaysAsync(Agent agent, string text) =>
        (await agent.Run("doctor", "-token=root")).Out.Contains(text, StringComparison.Ordinal);
}
