using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests replacing all servers with <c>agent -restore</c> while a client agent keeps running and holds a lock.</summary>
public sealed class RestoreAtStartTests : IDisposable
{
    /// <summary>A false failure detection would release the lock, so gossip is slower than in other tests.</summary>
    private const string Timings = """
        {"gossip_lan":{"gossip_interval":"50ms","probe_interval":"500ms","probe_timeout":"300ms","suspicion_mult":5},
         "performance":{"raft_multiplier":2,"rpc_hold_timeout":"500ms"},"retry_interval":"200ms"}
        """;

    /// <summary>When most members fail together, few can confirm a suspicion, and the remaining ones slow down their probes.</summary>
    private static readonly TimeSpan s_failureDetection = TimeSpan.FromMinutes(2);

    private readonly List<Agent> _agents = [];
    private readonly ServerGroup _servers = new();
    private readonly string _file = Path.Combine(Leftovers.NewFolder("restore"), "state.snap");

    public void Dispose()
    {
        foreach (Agent agent in _agents) agent.Dispose();
    }

    [Theory]
    [InlineData("bootstrapping from the snapshot", false)]
    [InlineData("cluster leadership acquired", true)]
    public async Task Client_always_sees_its_lock_although_a_new_server_dies(string momentOfDeath, bool othersContinue)
    {
        Agent client = await LaunchAsync("client");
        for (int n = 1; n <= 3; n++) await LaunchServerAsync($"old{n}", 3, $"-retry-join={client.LanAddress}");
        Agent oldLeader = await _servers.AgreesAsync(3);
        string session = await LockAsync(client);
        await _servers.HaveAsync("lock", "held");
        using var stop = new CancellationTokenSource();
        Task reading = Task.WhenAll(ReadLockAsync(client, "", session, stop.Token), ReadLockAsync(client, "?stale", session, stop.Token));
        ulong oldIndex = await SaveAndKillAsync(oldLeader);

        string[] flags = [$"-retry-join={client.LanAddress}", $"-restore={_file}"];
        Agent first = await LaunchServerAsync("new1", 3, flags);
        await LaunchServerAsync("new2", 3, flags);
        await Until.True(
            () => first.Output.Contains("2 of 3 servers have this snapshot"), () => $"the old servers fail\n{first.Output.Text}",
            s_failureDetection);
        Assert.Equal("No cluster leader", (await first.Api.Get("/v1/kv/lock?stale")).Expect(500).Text);
        Assert.Equal("No cluster leader", (await first.Api.Put("/v1/kv/early", "x")).Expect(500).Text);
        _servers.Running.Add(Launch("new3", ["-server", "-bootstrap-expect=3", .. flags]));
        Agent? victim = null;
        await Until.True(
            () => (victim = _servers.Running.Find(server => server.Output.Contains(momentOfDeath))) is not null,
            momentOfDeath, s_failureDetection);
        await _servers.KillAsync(victim!);
        if (othersContinue) await ServerGroup.PutAsync(client, "while-down", "1");
        _servers.Restart(victim!);
        await _servers.AgreesAsync(3, s_failureDetection);
        await ServerGroup.PutAsync(client, "later", "1");
        Assert.True((await GetAsync(client, "/v1/kv/later")).Index > oldIndex);
        await Until.True(async () => await NodesAsync(client) == "client new1 new2 new3", deadline: s_failureDetection);

        // A server with data ignores the flag, and does not need the file.
        File.Delete(_file);
        Agent[] restarted = [.. _servers.Running];
        foreach (Agent server in restarted) await _servers.KillAsync(server);
        foreach (Agent server in restarted) _servers.Restart(server);
        await _servers.HaveAsync("later", "1");
        Assert.Equal(session, GetHolder(await GetAsync(client, "/v1/kv/lock")));
        await stop.CancelAsync();
        await reading;
    }

    [Fact]
    public async Task Lock_of_an_agent_that_has_not_joined_survives_a_leader_change()
    {
        Agent client = await LaunchAsync("client");
        Agent old = await LaunchServerAsync("s1", 1, $"-retry-join={client.LanAddress}");
        string session = await LockAsync(client);
        await SaveAndKillAsync(old);

        Agent first = await LaunchServerAsync("s1", 3, $"-restore={_file}");
        for (int n = 2; n <= 3; n++) await LaunchServerAsync($"s{n}", 3, $"-restore={_file}", $"-retry-join={first.LanAddress}");
        Agent leader = await _servers.AgreesAsync(3);
        await Until.True(async () => await NodesAsync(leader) == "client s1 s2 s3");
        string id = (await first.Api.Get("/v1/agent/self")).Json.GetProperty("Config").GetProperty("NodeID").GetString()!;
        Assert.Equal(id, (await GetAsync(leader, "/v1/catalog/node/s1")).Json.GetProperty("Node").GetProperty("ID").GetString());

        await _servers.KillAsync(leader);
        Agent survivor = _servers.Running[0];
        // The next leader has reconciled the catalog once it has noticed the failure.
        await Until.True(async () => (await GetAsync(survivor, $"/v1/health/node/{leader.Name}")).Text is var checks
            && !checks.Contains("passing", StringComparison.Ordinal));
        await ServerGroup.PutAsync(survivor, "later", "1");
        Assert.Equal(session, GetHolder(await GetAsync(survivor, "/v1/kv/lock")));

        // An empty server with the flag joins the running cluster instead of rolling it back.
        Agent late = await LaunchServerAsync("s4", 3, $"-restore={_file}", $"-retry-join={survivor.LanAddress}");
        await _servers.HaveAsync("later", "1");
        await Until.True(() => late.Output.Contains("joining it instead of restoring"));
    }

    [Fact]
    public async Task Single_server_restores_a_sound_file_and_rejects_a_damaged_one_before_it_joins()
    {
        Agent old = await LaunchServerAsync("s1", 1);
        await ServerGroup.PutAsync(old, "key", "value");
        await SaveAndKillAsync(old);
        await LaunchServerAsync("s2", 1, $"-restore={_file}");
        await _servers.HaveAsync("key", "value");

        await File.WriteAllBytesAsync(_file, (await File.ReadAllBytesAsync(_file))[..^200]);
        Agent rejected = Launch("s3", ["-server", "-bootstrap", $"-restore={_file}"]);
        Assert.Equal(1, await rejected.WaitForExit());
        await Until.True(() => rejected.Output.Contains("cannot restore snapshot"));
        Assert.False(rejected.Output.Contains("EventMemberJoin"));
    }

    private Agent Launch(string name, string[] flags)
    {
        string data = Path.Combine(Leftovers.NewFolder(name), "data");
        _agents.Add(Agent.Launch(new AgentOptions
        {
            NodeName = name,
            Server = false,
            DataDir = data,
            Config = Timings,
            Flags = [$"-node={name}", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}", .. flags],
        }));
        return _agents[^1];
    }

    private async Task<Agent> LaunchAsync(string name, params string[] flags)
    {
        Agent agent = Launch(name, flags);
        await Cluster.Running(agent);
        return agent;
    }

    private async Task<Agent> LaunchServerAsync(string name, int expect, params string[] flags)
    {
        Agent server = await LaunchAsync(name, ["-server", $"-bootstrap-expect={expect}", .. flags]);
        _servers.Running.Add(server);
        return server;
    }

    /// <summary>Stops the old cluster in the order of the migration guide, and returns the snapshot's index.</summary>
    private async Task<ulong> SaveAndKillAsync(Agent leader)
    {
        foreach (Agent follower in _servers.Running.Where(server => server != leader).ToArray()) await _servers.KillAsync(follower);
        AgentResponse snapshot = await GetAsync(leader, "/v1/snapshot?stale");
        await File.WriteAllBytesAsync(_file, snapshot.Body);
        await _servers.KillAsync(leader);
        return snapshot.Index;
    }

    private static async Task<string> LockAsync(Agent client)
    {
        await Cluster.Health(client, client.Name, "passing");
        string session = (await client.Api.Put("/v1/session/create", """{"TTL":"600s"}""")).Expect(200).Json.GetProperty("ID").GetString()!;
        Assert.True((await client.Api.Put($"/v1/kv/lock?acquire={session}", "held")).Expect(200).Json.GetBoolean());
        return session;
    }

    /// <summary>Reads the lock until stopped. A read may fail, but must never find the key missing or released.</summary>
    private static async Task ReadLockAsync(Agent client, string query, string session, CancellationToken stop)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (!stop.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None))
        {
            AgentResponse response = await client.Api.Get($"/v1/kv/lock{query}");
            if (response.Status != 500) Assert.Equal(session, GetHolder(response.Expect(200)));
        }
    }

    /// <summary>Retries a read while there is no leader.</summary>
    private static async Task<AgentResponse> GetAsync(Agent agent, string path)
    {
        AgentResponse? response = null;
        await Until.True(async () => (response = await agent.Api.Get(path)).Status != 500, $"{agent.Name} serves {path}");
        return response!.Expect(200);
    }

    private static async Task<string> NodesAsync(Agent agent) => string.Join(
        ' ', (await GetAsync(agent, "/v1/catalog/nodes")).Json.EnumerateArray().Select(static node => node.GetProperty("Node").GetString()));

    private static string? GetHolder(AgentResponse response) =>
        response.Json[0].TryGetProperty("Session", out JsonElement session) ? session.GetString() : null;
}
