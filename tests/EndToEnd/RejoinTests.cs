using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests that agents keep looking for their cluster, and that an emptied server finds it before it bootstraps another.</summary>
public sealed class RejoinTests : IDisposable
{
    private readonly List<Agent> _agents = [];

    public void Dispose()
    {
        foreach (Agent agent in _agents) agent.Dispose();
    }

    [Fact]
    public async Task Servers_that_first_find_only_themselves_form_a_cluster()
    {
        string folder = Leftovers.NewFolder("lists");
        Agent[] servers =
        [
            .. ((string[])["s1", "s2"]).Select(name => Launch(name, "-server", "-bootstrap-expect=2", $"-retry-join=exec=cat {folder}/{name}")),
        ];
        foreach (Agent server in servers) await File.WriteAllTextAsync(Path.Combine(folder, server.Name), server.LanAddress);
        await Until.True(() => servers.All(static server => server.Output.Contains("Join cluster completed")), "each server joins itself");
        foreach (Agent server in servers) await Cluster.Running(server);
        await File.WriteAllTextAsync(Path.Combine(folder, "s1"), servers[1].LanAddress);
        await ServerGroup.PutAsync(servers[0], "key", "value");
    }

    [Fact]
    public async Task Client_and_remote_server_rejoin_a_server_that_left()
    {
        Agent server = Launch("s1", "-server", "-bootstrap");
        await Cluster.Running(server);
        await ServerGroup.PutAsync(server, "key", "value");
        Agent[] others =
        [
            Launch("c1", $"-retry-join={server.LanAddress}", "-retry-max=1"),
            Launch("s2", "-server", "-bootstrap", "-datacenter=dc2", $"-retry-join-wan=127.0.0.1:{server.WanPort}", "-retry-max-wan=1"),
        ];
        foreach (Agent agent in others) await ReadsAsync(agent, "value");
        (await server.Api.Put("/v1/agent/leave")).Expect(200);
        await server.WaitForExit();
        await Until.True(() => others.All(static agent => agent.Output.Text.Split("will retry").Length > 2), "more failures than retry_max");
        server.Start();
        foreach (Agent agent in others) await ReadsAsync(agent, "value");
    }

    [Fact]
    public async Task Client_that_lost_its_servers_stays_out_of_another_cluster_at_its_join_address()
    {
        Agent server = Launch("s1", "-server", "-bootstrap");
        await Cluster.Running(server);
        await ServerGroup.PutAsync(server, "key", "value");
        Agent client = Launch("c1", $"-retry-join={server.LanAddress}");
        await ReadsAsync(client, "value");
        (await server.Api.Put("/v1/agent/leave")).Expect(200);
        await server.WaitForExit();
        Directory.Delete(server.DataDir, recursive: true);
        server.Start();
        await Until.True(() => client.Output.Text.Split("Failed push/pull merge").Length > 2, "the client rejects the new cluster twice");
        Assert.Equal(1, (await server.Api.Get("/v1/agent/members")).Expect(200).Json.GetArrayLength());
        Assert.Equal("No known Consul servers", (await client.Api.Get("/v1/kv/key")).Expect(500).Text);
    }

    [Fact]
    public async Task Emptied_server_in_bootstrap_mode_joins_the_running_cluster()
    {
        string backup = Path.Combine(Leftovers.NewFolder("backup"), "state.snap");
        using ServerGroup group = await ServerGroup.FoundAsync(1);
        Agent leader = group.Running[0];
        await ServerGroup.PutAsync(leader, "key", "old");
        await File.WriteAllBytesAsync(backup, (await leader.Api.Get("/v1/snapshot")).Expect(200).Body);
        await ServerGroup.PutAsync(leader, "key", "new");

        string join = $"-retry-join={leader.LanAddress}";
        Agent[] emptied = [Launch("e1", "-server", "-bootstrap-expect=1", join, $"-restore={backup}"), Launch("e2", "-server", "-bootstrap", join)];
        foreach (Agent server in emptied)
        {
            await Until.True(() => server.Output.Contains("existing cluster found, joining it"), $"{server.Name} finds the cluster");
            Assert.False(server.Output.Contains("cluster leadership acquired"));
        }

        // The same settings start a cluster while no peer is up.
        Agent first = Launch("f1", "-server", "-bootstrap-expect=1", $"-retry-join=127.0.0.1:{Ports.Free()}", $"-restore={backup}");
        await ReadsAsync(first, "old");
    }

    [Fact]
    public async Task Server_in_bootstrap_mode_that_lost_its_log_rejoins_through_its_serf_snapshot()
    {
        using var group = new ServerGroup();
        Agent first = group.Launch("s1", expect: "-bootstrap");
        for (int n = 2; n <= 3; n++) group.Launch($"s{n}");
        await group.AgreesAsync(3);
        await Until.True(
            async () => (await ServerGroup.ConfigurationAsync(first)).Values.Count(static peer => peer.GetProperty("Voter").GetBoolean()) == 3,
            "three voters");
        await ServerGroup.PutAsync(first, "key", "value");
        string members = Path.Combine(first.DataDir, "serf", "local.snapshot");
        await Until.True(() => File.ReadAllText(members).Contains("alive: s2", StringComparison.Ordinal), "a peer in the Serf snapshot");
        await group.KillAsync(first);
        await group.AgreesAsync(2);
        Directory.Delete(Path.Combine(first.DataDir, "raft"), recursive: true);
        group.Restart(first);
        await group.AgreesAsync(3);
        await ReadsAsync(first, "value");
    }

    private static async Task ReadsAsync(Agent agent, string value)
    {
        await Cluster.Running(agent);
        await Until.True(async () => (await agent.Api.Get("/v1/kv/key?raw&dc=dc1")).Text == value, $"{agent.Name} reads {value}");
    }

    private Agent Launch(string name, params string[] flags)
    {
        string data = Path.Combine(Leftovers.NewFolder(name), "data");
        _agents.Add(Agent.Launch(new AgentOptions
        {
            NodeName = name,
            Server = false,
            DataDir = data,
            Config = """
                {"retry_interval":"200ms","retry_interval_wan":"200ms","gossip_wan":{"gossip_interval":"50ms"},
                 "performance":{"raft_multiplier":1,"leave_drain_time":"10ms","rpc_hold_timeout":"500ms"}}
                """,
            Flags = [$"-node={name}", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}", .. flags],
        }));
        return _agents[^1];
    }
}
