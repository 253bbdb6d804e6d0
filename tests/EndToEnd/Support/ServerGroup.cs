using System.Globalization;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>
/// The server processes of one datacenter, each with its own ports and tuned for fast elections. Disposing the group stops them all.
/// </summary>
internal sealed class ServerGroup : IDisposable
{
    private const string Common = Cluster.Gossip + ",\"retry_interval\":\"200ms\"";

    private const string QuickVotes = "\"server_stabilization_time\":\"1s\"";

    private readonly List<Agent> _all = [];
    private string _autopilot = QuickVotes;

    /// <summary>The servers that are expected to be running.</summary>
    public List<Agent> Running { get; } = [];

    /// <summary>Starts servers and waits until they have bootstrapped a cluster.</summary>
    /// <param name="config">Additional JSON configuration keys for each server, without braces.</param>
    /// <param name="autopilot">Additional Autopilot settings.</param>
    public static async Task<ServerGroup> FoundAsync(int count, string config = "", string autopilot = "")
    {
        var group = new ServerGroup { _autopilot = autopilot.Length == 0 ? QuickVotes : $"{QuickVotes},{autopilot}" };
        try
        {
            for (int n = 1; n <= count; n++) group.Launch($"s{n}", config, $"-bootstrap-expect={count}");
            await group.AgreesAsync(count);
            return group;
        }
        catch
        {
            group.Dispose();
            throw;
        }
    }

    /// <summary>Launches a server that joins the first running server. Does not wait for it to start.</summary>
    /// <param name="dataDir">The data directory of an earlier server, or null for a new directory.</param>
    /// <param name="bind">The bind address.</param>
    public Agent Launch(string name, string config = "", string expect = "", string? dataDir = null, string bind = "127.0.0.1")
    {
        string data = dataDir ?? Path.Combine(Leftovers.NewFolder(name), "data");
        List<string> flags = ["-server", $"-node={name}", $"-bind={bind}", "-client=127.0.0.1", $"-data-dir={data}"];
        if (expect.Length > 0) flags.Add(expect);
        if (Running.Count > 0) flags.Add($"-retry-join={Running[0].LanAddress}");
        string keys = $"{Common},\"autopilot\":{{{_autopilot}}}";
        Agent agent = Agent.Launch(new AgentOptions
        {
            NodeName = name,
            Server = false,
            DataDir = data,
            Config = config.Length == 0 ? $"{{{keys}}}" : $"{{{keys},{config}}}",
            Flags = [.. flags],
        });
        _all.Add(agent);
        Running.Add(agent);
        return agent;
    }

    /// <summary>Waits until all running servers agree on a running leader and report the given number of peers.</summary>
    public async Task<Agent> AgreesAsync(int servers, TimeSpan? deadline = null)
    {
        Agent? leader = null;
        await Until.True(
            async () =>
            {
                leader = await LeaderAsync();
                if (leader is null) return false;
                foreach (Agent agent in Running)
                {
                    if ((await PeersAsync(agent)).Count != servers) return false;
                }

                return true;
            },
            $"{servers} servers with one leader",
            deadline);
        return leader!;
    }

    /// <summary>Returns the running server that all running servers see as the leader, or null.</summary>
    public async Task<Agent?> LeaderAsync()
    {
        var seen = new HashSet<string>();
        foreach (Agent agent in Running) seen.Add(await QueryAsync(agent, "/v1/status/leader"));
        return seen.Count == 1 ? Running.FirstOrDefault(agent => seen.First().EndsWith($":{agent.ServerPort}\"", StringComparison.Ordinal)) : null;
    }

    /// <summary>Returns a running server that is not the leader.</summary>
    public Agent Follower(Agent leader) => Running.First(agent => agent != leader);

    public async Task KillAsync(Agent agent)
    {
        Running.Remove(agent);
        await agent.KillAsync();
    }

    /// <summary>Restarts a server with the same configuration and data.</summary>
    public void Restart(Agent agent)
    {
        agent.Start();
        Running.Add(agent);
    }

    /// <summary>Returns the peer addresses in an agent's Raft configuration, or an empty list if the agent does not respond.</summary>
    public static async Task<List<string>> PeersAsync(Agent agent)
    {
        string text = await QueryAsync(agent, "/v1/status/peers");
        return text.StartsWith('[') ? [.. JsonElement.Parse(text).EnumerateArray().Select(static e => e.GetString()!)] : [];
    }

    /// <summary>Returns the servers in an agent's Raft configuration, keyed by node name.</summary>
    public static async Task<Dictionary<string, JsonElement>> ConfigurationAsync(Agent agent) =>
        (await agent.Api.Get("/v1/operator/raft/configuration?stale")).Expect(200).Json.GetProperty("Servers").EnumerateArray()
            .ToDictionary(static server => server.GetProperty("Node").GetString()!);

    /// <summary>Returns one of an agent's Raft stats.</summary>
    public static async Task<string> RaftAsync(Agent agent, string figure) =>
        (await agent.Api.Get("/v1/agent/self")).Expect(200).Json.GetProperty("Stats").GetProperty("raft").GetProperty(figure).GetString()!;

    /// <summary>Writes a key through an agent, retrying while there is no leader.</summary>
    public static Task PutAsync(Agent agent, string key, string value) => Until.True(
        async () => (await agent.Api.Put($"/v1/kv/{key}", value)).Status == 200, $"{agent.Name} writes {key}");

    /// <summary>Waits until every running server has applied the key locally.</summary>
    public async Task HaveAsync(string key, string? value)
    {
        foreach (Agent agent in Running)
        {
            await Until.True(
                async () => await QueryAsync(agent, $"/v1/kv/{key}?raw&stale") == (value ?? ""),
                $"{key} is {value ?? "gone"} on {agent.Name}");
            // A server that has not caught up forwards stale reads, so the value alone proves nothing.
            await Until.True(
                async () => await agent.Api.Get($"/v1/kv/{key}?stale") is { Status: 200 or 404 } read
                    && ulong.Parse(await RaftAsync(agent, "applied_index"), CultureInfo.InvariantCulture) >= read.Index,
                $"{agent.Name} has applied the write of {key}");
        }
    }

    public void Dispose()
    {
        foreach (Agent agent in _all) agent.Dispose();
    }

    public static string Number(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns the response body, or an empty string if the request fails.</summary>
    private static async Task<string> QueryAsync(Agent agent, string path)
    {
        try
        {
            AgentResponse response = await agent.Api.Get(path);
            return response.Status == 200 ? response.Text : "";
        }
        catch (HttpRequestException)
        {
            return "";
        }
    }
}
