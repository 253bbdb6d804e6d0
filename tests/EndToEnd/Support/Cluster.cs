using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A group of local agents tuned to detect failures within a second or two. Disposing it stops all of them.</summary>
internal sealed class Cluster : IDisposable
{
    internal const string Gossip = """
        "gossip_lan":{"gossip_interval":"20ms","probe_interval":"200ms","probe_timeout":"100ms","suspicion_mult":2},
        "gossip_wan":{"gossip_interval":"20ms","probe_interval":"200ms","probe_timeout":"100ms","suspicion_mult":2},
        "performance":{"raft_multiplier":1,"leave_drain_time":"10ms"}
        """;

    /// <summary>Deliberately not minimal, because the servers share the machine with all other tests.</summary>
    private const string ServerTimes = """
        "gossip_lan":{"gossip_interval":"50ms","probe_interval":"500ms","probe_timeout":"300ms","suspicion_mult":3},
        "performance":{"raft_multiplier":3,"leave_drain_time":"1s","rpc_hold_timeout":"20s"}
        """;

    private readonly List<Agent> _agents = [];

    /// <summary>Starts a single server and waits until it is the leader.</summary>
    /// <param name="config">Additional JSON configuration keys, without braces.</param>
    public async Task<Agent> ServerAsync(string name, string config = "", params string[] flags)
    {
        Agent agent = Agent.Launch(new AgentOptions { NodeName = name, Config = Config(config), Flags = flags });
        _agents.Add(agent);
        await agent.WaitForLeader();
        return agent;
    }

    /// <summary>Starts servers and waits until they have bootstrapped a cluster.</summary>
    /// <param name="config">Additional JSON configuration keys, without braces.</param>
    public async Task<Agent[]> ServersAsync(int count, string config = "")
    {
        Agent[] servers = [.. Enumerable.Range(1, count).Select(number => LaunchServer($"s{number}", count, config))];
        foreach (Agent server in servers) await Running(server);
        foreach (Agent server in servers.Skip(1)) (await server.Api.Put($"/v1/agent/join/{servers[0].LanAddress}")).Expect(200);
        foreach (Agent server in servers)
        {
            await Until.True(
                async () => await GetLeader(server) is { Length: > 0 } && await GetPeers(server) == count, $"{server.Name} knows a leader");
        }

        return servers;
    }

    /// <summary>Returns the leader as seen by the given agent, or null if there is none.</summary>
    public static async Task<Agent?> LeaderAsync(Agent via, IEnumerable<Agent> servers)
    {
        string address = await GetLeader(via);
        return servers.FirstOrDefault(server => address == $"127.0.0.1:{server.ServerPort}");
    }

    /// <summary>Starts a client agent that has not joined a cluster.</summary>
    public async Task<Agent> ClientAsync(string name, string config = "", params string[] flags)
    {
        string data = Path.Combine(Leftovers.NewFolder(name), "data");
        string[] own = [$"-node={name}", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}"];
        Agent agent = Agent.Launch(new AgentOptions
        {
            NodeName = name,
            Server = false,
            DataDir = data,
            Config = Config(config),
            Flags = [.. own, .. flags],
        });
        _agents.Add(agent);
        await Running(agent);
        return agent;
    }

    /// <summary>Starts a client agent and joins it to another agent's gossip pool.</summary>
    public async Task<Agent> JoinedClientAsync(string name, Agent other, params string[] flags)
    {
        Agent agent = await ClientAsync(name, "", flags);
        AgentResponse response = await agent.Api.Put($"/v1/agent/join/{other.LanAddress}");
        Assert.Equal((200, ""), (response.Status, response.Text));
        // As in Consul, the join can return before the agent has added the servers that it discovered.
        await Until.True(async () => (await agent.Api.Get("/v1/status/peers")).Text != "No known Consul servers", $"{name} knows a server");
        return agent;
    }

    public static Task Running(Agent agent) => Until.True(() => agent.Output.Contains("Consul agent running!"), $"{agent.Name} runs");

    /// <summary>Waits until the agent sees the member with the given status.</summary>
    /// <param name="status">The API's status code: 1 alive, 3 left, 4 failed; 0 if the member is absent.</param>
    public static Task Sees(Agent agent, string member, int status, string query = "") => Until.True(
        async () => await GetStatus(agent, member, query) == status, $"{agent.Name} sees {member} with status {status}");

    /// <summary>Waits until the node's serfHealth check has the given status in the catalog. Null means that the node is absent.</summary>
    public static Task Health(Agent agent, string node, string? status) => Until.True(
        async () => (await agent.Api.Get($"/v1/health/node/{node}")) is { Status: 200 } response && SerfHealth(response.Json) == status,
        $"the health of {node} is {status ?? "gone"}");

    public void Dispose()
    {
        foreach (Agent agent in _agents) agent.Dispose();
    }

    private Agent LaunchServer(string name, int expect, string config)
    {
        string data = Path.Combine(Leftovers.NewFolder(name), "data");
        Agent agent = Agent.Launch(new AgentOptions
        {
            NodeName = name,
            Server = false,
            DataDir = data,
            Config = config.Length == 0 ? $"{{{ServerTimes}}}" : $"{{{ServerTimes},{config}}}",
            Flags = ["-server", $"-bootstrap-expect={expect}", $"-node={name}", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}"],
        });
        _agents.Add(agent);
        return agent;
    }

    private static async Task<string> GetLeader(Agent agent) =>
        (await agent.Api.Get("/v1/status/leader")) is { Status: 200 } response ? response.Json.GetString()! : "";

    private static async Task<int> GetPeers(Agent agent) =>
        (await agent.Api.Get("/v1/status/peers")) is { Status: 200 } response ? response.Json.GetArrayLength() : 0;

    private static string Config(string more) => more.Length == 0 ? $"{{{Gossip}}}" : $"{{{Gossip},{more}}}";

    private static async Task<int> GetStatus(Agent agent, string member, string query)
    {
        foreach (JsonElement each in (await agent.Api.Get($"/v1/agent/members{query}")).Json.EnumerateArray())
        {
            if (each.GetProperty("Name").GetString() == member) return each.GetProperty("Status").GetInt32();
        }

        return 0;
    }

    private static string? SerfHealth(JsonElement checks) => checks.EnumerateArray()
        .Where(static check => check.GetProperty("CheckID").GetString() == "serfHealth")
        .Select(static check => check.GetProperty("Status").GetString()).FirstOrDefault();
}
