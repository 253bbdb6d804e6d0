using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Consul's servers announce no cluster ID. Neither side's log may be overwritten when two clusters share a gossip pool.</summary>
public sealed class ForeignClusterTests : IDisposable
{
    private const int Keys = 30;
    private const string Foreign = "it has Raft state of another cluster";

    private readonly List<MixedServer> _servers = [];

    public void Dispose()
    {
        foreach (MixedServer server in _servers) server.Dispose();
    }

    [PeerFact(ConsulAgent.Older)]
    public async Task Server_that_bootstraps_by_mistake_leaves_a_Consul_cluster_intact_and_serves_nothing()
    {
        MixedServer[] consul = await StartClusterAsync(ours: false);
        MixedServer stray = Launch("stray", ours: true, "-bootstrap-expect=1");
        await Until.True(() => stray.PutAsync($"/v1/agent/join/{consul[0].LanAddress}", ""), "the stray server joins the pool");
        await Until.True(() => stray.Output.Split(Foreign).Length > consul.Length, "the stray server rejects all three");
        await Until.True(
            () => consul.Any(static server => server.Output.Contains("bootstrapped its own cluster", StringComparison.Ordinal)),
            "it rejects the requests of Consul's leader");
        await Until.True(() => stray.Output.Contains("Consul agent running!", StringComparison.Ordinal), "it serves HTTP");
        Assert.Contains("bootstrapped its own cluster", (await stray.Api.Put("/v1/kv/lost", "x")).Expect(500).Text, StringComparison.Ordinal);
        string diagnosis = (await CommandResult.Create(["doctor", $"-http-addr={stray.HttpAddress}"])).Out;
        Assert.Contains("CRITICAL  quorum: No cluster leader: server stray bootstrapped", diagnosis, StringComparison.Ordinal);
        Assert.DoesNotContain("not a Raft peer yet", diagnosis, StringComparison.Ordinal);
        await AssertIntactAsync(consul);
    }

    [PeerFact(ConsulAgent.Older)]
    public async Task Consul_server_that_bootstraps_by_mistake_leaves_our_cluster_intact()
    {
        MixedServer[] ours = await StartClusterAsync(ours: true, AgentOptions.LevelZeroFlag);
        MixedServer stray = Launch("stray", ours: false, "-bootstrap-expect=1");
        await Until.True(() => stray.PutAsync("/v1/kv/stray", "1"), "the stray server is a leader");
        Assert.True(await stray.PutAsync($"/v1/agent/join/{ours[0].LanAddress}", ""));
        await Until.True(() => ours.Any(static server => server.Output.Contains(Foreign, StringComparison.Ordinal)), "the leader rejects it");
        await Until.True(
            () => ours.All(static server => server.Output.Contains("is not a known member", StringComparison.Ordinal)),
            "all servers reject its Raft requests");
        await AssertIntactAsync(ours);
        Assert.Equal(3, await CountPeersAsync(ours[0]));
        Assert.Equal("1", await stray.QueryAsync("/v1/kv/stray?raw&stale"));
    }

    [PeerFact(ConsulAgent.Name)]
    public async Task Consul_server_that_was_removed_rejoins_with_its_log()
    {
        MixedServer[] ours = await StartClusterAsync(ours: true, AgentOptions.LevelZeroFlag);
        MixedServer consul = Launch("consul", ours: false, $"-retry-join={ours[0].LanAddress}");
        await Until.True(async () => await consul.QueryAsync("/v1/kv/key/0?raw&stale") == "0", "the Consul server has the log");
        await consul.KillAsync();
        await Until.True(async () => await CountPeersAsync(ours[0]) == 3, "autopilot removes it", 2 * Until.Deadline);
        await Until.True(() => ours[0].PutAsync("/v1/kv/later", "1"), "a later write");
        consul.Restart(wiped: false);
        await Until.True(async () => await consul.QueryAsync("/v1/kv/later?raw&stale") == "1", "it catches up", 3 * Until.Deadline);
    }

    private static async Task<int> CountPeersAsync(MixedServer server) =>
        (await server.Api.Get("/v1/status/peers")).Expect(200).Json.GetArrayLength();

    private static async Task AssertIntactAsync(MixedServer[] servers)
    {
        await Until.True(() => servers[0].PutAsync($"/v1/kv/key/{Keys}", "last"), "the cluster accepts writes");
        foreach (MixedServer server in servers)
        {
            await Until.True(async () => await server.QueryAsync($"/v1/kv/key/{Keys}?raw&stale") == "last", $"{server.Name} applies it");
            Assert.Equal(Keys + 1, (await server.Api.Get("/v1/kv/?keys&stale")).Expect(200).Json.GetArrayLength());
        }
    }

    private async Task<MixedServer[]> StartClusterAsync(bool ours, params string[] flags)
    {
        MixedServer first = MixedServer.Launch("s1", ours, join: null, multiplier: 2, flags);
        _servers.Add(first);
        foreach (string name in (string[])["s2", "s3"]) _servers.Add(MixedServer.Launch(name, ours, first.LanAddress, multiplier: 2, flags));
        for (int i = 0; i < Keys; i++) await Until.True(() => first.PutAsync($"/v1/kv/key/{i}", $"{i}"), "a write", 2 * Until.Deadline);
        return [.. _servers];
    }

    private MixedServer Launch(string name, bool ours, params string[] flags)
    {
        _servers.Add(MixedServer.LaunchWith(name, ours, ["-server", "-retry-interval=1s", .. flags]));
        return _servers[^1];
    }
}
