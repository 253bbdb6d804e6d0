using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>
/// Consul servers and a Consul client agent, with mutual TLS, gossip encryption and default-deny ACLs. Each agent can restart with either
/// binary, on the same flags, configuration and data directory.
/// </summary>
internal sealed class ImportedCluster : IDisposable
{
    public const string Root = "11111111-2222-3333-4444-555555555555";

    /// <summary>An election, and the start of agents that are not compiled ahead of time, on a loaded machine.</summary>
    public static readonly TimeSpan Deadline = 4 * Until.Deadline;

    private readonly string _folder = Leftovers.NewFolder("import");
    private readonly List<Agent> _agents = [];
    private readonly ConcurrentQueue<string> _acknowledged = new();
    private string _session = "";

    public Agent Client => _agents[0];

    public Agent[] Servers => [.. _agents.Skip(1)];

    public int AcknowledgedCount => _acknowledged.Count;

    private string Logs => string.Concat(_agents.Select(static agent =>
        $"\n--- {agent.Name}\n{string.Join('\n', agent.Output.Text.Split('\n').TakeLast(80))}"));

    /// <summary>Starts the agents, and acquires a lock through the client.</summary>
    /// <param name="environment">Variables for the servers, which Consul ignores.</param>
    public async Task StartAsync(int servers, Dictionary<string, string>? environment = null)
    {
        await ConsulAgent.RunAsync(_folder, "tls", "ca", "create");
        await ConsulAgent.RunAsync(_folder, "tls", "cert", "create", "-server");
        await ConsulAgent.RunAsync(_folder, "tls", "cert", "create", "-client");
        Launch("client", "client", [], []);
        for (int n = 1; n <= servers; n++)
            Launch($"s{n}", "server", ["-server", $"-bootstrap-expect={servers}", $"-retry-join={Client.LanAddress}"], environment ?? []);
        await UntilAsync(
            async () => await SendAsync(Client, HttpMethod.Put, "/v1/session/create") is { Status: 200 } created
                && (_session = created.Json.GetProperty("ID").GetString()!).Length > 0,
            "a session");
        await PutAsync(Client, $"/v1/kv/lock?acquire={_session}");
        await UntilVotersAsync(servers);
        // Until a follower of Consul has applied the lock, its stale reads miss it.
        foreach (Agent server in Servers) await RetryAsync(server, HttpMethod.Get, "/v1/kv/lock?stale");
    }

    public static async Task StopAsync(Agent agent, int signal)
    {
        agent.Send(signal);
        await agent.WaitForExit(Deadline);
    }

    public static void Restart(Agent agent, bool asConsul)
    {
        agent.Program = asConsul ? ConsulAgent.Program! : ProgramFile.FullPath;
        agent.Start();
    }

    /// <summary>Returns null if the agent does not accept connections.</summary>
    public static async Task<AgentResponse?> SendAsync(Agent agent, HttpMethod method, string path, string token = Root)
    {
        try
        {
            return await agent.Api.Send(method, $"{path}{(path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}token={token}");
        }
        catch (Exception ex) when (ex is HttpRequestException or TaskCanceledException)
        {
            return null;
        }
    }

    public Task UntilAsync(Func<Task<bool>> condition, string what) => Until.True(condition, () => what + Logs, Deadline);

    public Task UntilLoggedAsync(Agent agent, string text) => UntilAsync(() => Task.FromResult(agent.Output.Contains(text)), text);

    /// <summary>Retries a request until it has the status.</summary>
    public async Task<AgentResponse> RetryAsync(Agent agent, HttpMethod method, string path, int status = 200, string token = Root)
    {
        AgentResponse? response = null;
        await UntilAsync(async () => (response = await SendAsync(agent, method, path, token))?.Status == status, $"{status} for {path}");
        return response!;
    }

    public Task<AgentResponse> PutAsync(Agent agent, string path) => RetryAsync(agent, HttpMethod.Put, path);

    public Task UntilVotersAsync(int count) => UntilAsync(
        async () => await SendAsync(Client, HttpMethod.Get, "/v1/operator/raft/configuration") is { Status: 200 } list
            && CountVoters(list.Json) == count,
        $"{count} voters");

    /// <summary>Writes keys and reads the lock through the client agent. A request may fail, but no read may miss the lock.</summary>
    public Task LoadAsync(CancellationToken stop)
    {
        int sequence = 0;
        return Task.WhenAll(
            RepeatAsync(WriteAsync), RepeatAsync(WriteAsync), RepeatAsync(() => ReadAsync("")), RepeatAsync(() => ReadAsync("?stale")));

        async Task RepeatAsync(Func<Task> request)
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
            while (!stop.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None)) await request();
        }

        async Task WriteAsync()
        {
            string key = $"load/{Interlocked.Increment(ref sequence)}";
            if (await SendAsync(Client, HttpMethod.Put, $"/v1/kv/{key}") is { Status: 200 }) _acknowledged.Enqueue(key);
        }

        async Task ReadAsync(string query)
        {
            // Without a leader, the client agent may be unable to resolve the token.
            if (await SendAsync(Client, HttpMethod.Get, $"/v1/kv/lock{query}") is { Status: not (500 or 403) } read) AssertLock(read);
        }
    }

    /// <summary>Asserts that an agent sees the lock, and the first keys that were acknowledged.</summary>
    public async Task AssertCompleteAsync(Agent agent, int count)
    {
        JsonElement keys = (await RetryAsync(agent, HttpMethod.Get, "/v1/kv/load/?keys&consistent")).Json;
        string?[] lost = [.. _acknowledged.Take(count).Except(keys.EnumerateArray().Select(static key => key.GetString()))];
        Assert.True(lost.Length == 0, $"{agent.Name} lacks {lost.Length} of {count} keys, first {lost.FirstOrDefault()}{Logs}");
        AssertLock(await RetryAsync(agent, HttpMethod.Get, "/v1/kv/lock"));
    }

    public void Dispose()
    {
        foreach (Agent agent in _agents) agent.Dispose();
    }

    private static int CountVoters(JsonElement configuration) =>
        configuration.GetProperty("Servers"u8).EnumerateArray().Count(static each => each.GetProperty("Voter").GetBoolean());

    private void AssertLock(AgentResponse read) => Assert.Equal(_session, read.Expect(200).Json[0].GetProperty("Session").GetString());

    private void Launch(string name, string role, string[] flags, Dictionary<string, string> environment)
    {
        string data = Path.Combine(Leftovers.NewFolder(name), "data");
        var config = new JsonObject
        {
            ["disable_update_check"] = true,
            ["encrypt"] = "AAECAwQFBgcICQoLDA0ODw==",
            ["verify_incoming"] = true,
            ["verify_outgoing"] = true,
            ["verify_server_hostname"] = true,
            ["ca_file"] = Path.Combine(_folder, "consul-agent-ca.pem"),
            ["cert_file"] = Path.Combine(_folder, $"dc1-{role}-consul-0.pem"),
            ["key_file"] = Path.Combine(_folder, $"dc1-{role}-consul-0-key.pem"),
        };
        _agents.Add(Agent.Launch(new AgentOptions
        {
            NodeName = name,
            Server = false,
            DataDir = data,
            Program = ConsulAgent.Program,
            Config = config.ToJsonString(),
            Environment = environment,
            Flags =
            [
                $"-node={name}", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}", "-retry-interval=1s",
                AgentOptions.RelaxedGossipFlag, "-hcl=performance { raft_multiplier = 2 rpc_hold_timeout = \"1s\" }",
                $"-hcl=acl {{ enabled = true default_policy = \"deny\" tokens {{ master = \"{Root}\" agent = \"{Root}\" }} }}",
                "-hcl=raft_snapshot_threshold = 100 raft_snapshot_interval = \"1s\" raft_trailing_logs = 50",
                "-hcl=autopilot { server_stabilization_time = \"1s\" }", .. flags,
            ],
        }));
    }
}
