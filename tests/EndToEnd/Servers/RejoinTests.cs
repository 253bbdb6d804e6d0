using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests that servers keep running their discovery command until they find their cluster.</summary>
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
