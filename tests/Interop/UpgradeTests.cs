using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Performs a rolling upgrade from the previous release while clients write.</summary>
public sealed class UpgradeTests
{
    /// <summary>The last commit in <c>.ci/releases.txt</c>.</summary>
    internal const string NewestRelease = "58c7cc4d";

    /// <summary>The highest state level of <see cref="NewestRelease"/>.</summary>
    internal const int NewestLevel = 5;

    private const string Config = """
        {"gossip_lan":{"gossip_interval":"20ms","probe_interval":"200ms","probe_timeout":"100ms","suspicion_mult":2},
        "performance":{"raft_multiplier":1},"retry_interval":"200ms","autopilot":{"server_stabilization_time":"1s"}}
        """;

    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(60);

    [PeerTheory(EarlierVersion.Name)]
    [InlineData(NewestRelease, NewestLevel)]
    public async Task Rolling_upgrade_loses_no_acknowledged_writes_and_can_be_rolled_back(string release, int level)
    {
        List<Agent> servers = [];
        using var stop = new CancellationTokenSource();
        try
        {
            for (int n = 1; n <= 3; n++) servers.Add(Launch(release, $"s{n}", servers.FirstOrDefault()));
            await HealthyAsync(servers);
            Dictionary<string, string> ids = await IdsAsync(servers[0]);
            (await servers[0].Api.Put($"/v1/operator/raft/state-level?level={level}")).Expect(200);
            var written = new ConcurrentDictionary<string, string>();
            Task[] writers = [.. servers.Select((server, i) => WriteAsync(server, $"writer/{i}", written, stop.Token))];
            foreach (Agent server in servers) await ReplaceAsync(server, ProgramFile.FullPath, servers, written);
            Assert.All(servers, static server => Assert.Contains("Consul.Fast", server.Output.Text, StringComparison.Ordinal));
            Assert.Equal(level, await ReadLevelAsync(servers[0]));
            await ReplaceAsync(servers[2], EarlierVersion.GetProgram(release), servers, written);

            await stop.CancelAsync();
            await Task.WhenAll(writers);
            Assert.Equal(ids, await IdsAsync(servers[0]));
            foreach (Agent server in servers) await HasAllAsync(server, written);
            await Until.True(
                async () => (await Task.WhenAll(servers.Select(static server => server.Api.Get("/v1/kv/writer/?recurse&stale"))))
                    .Select(ListVersions).Distinct().Count() == 1,
                "both versions have applied the same writes",
                s_deadline);
        }
        catch (TimeoutException ex)
        {
            throw new InvalidOperationException(string.Join("\n\n", servers.Select(static s => $"=== {s.Name}\n{s.Output.Text}")), ex);
        }
        finally
        {
            await stop.CancelAsync();
            foreach (Agent server in servers) server.Dispose();
        }
    }

    private static async Task ReplaceAsync(Agent server, string program, List<Agent> servers, ConcurrentDictionary<string, string> written)
    {
        int before = written.Count;
        server.Send(Signal.Terminate);
        await server.WaitForExit();
        await Until.True(() => written.Count > before + 50, "the others take writes", s_deadline);
        server.Program = program;
        server.Start();
        // Autopilot takes a moment to notice that a server is down.
        await Until.True(server.Api.HasLeader, "it follows the leader", s_deadline);
        await HealthyAsync(servers);
    }

    private static async Task<int> ReadLevelAsync(Agent server) =>
        (await server.Api.Get("/v1/operator/raft/configuration")).Expect(200).Json.GetProperty("StateLevel").GetInt32();

    private static string ListVersions(AgentResponse keys) =>
        string.Join(' ', keys.Json.EnumerateArray().Select(static entry => $"{entry.GetProperty("Key")}@{entry.GetProperty("ModifyIndex")}"));

    private static Agent Launch(string release, string name, Agent? join)
    {
        string data = Path.Combine(Leftovers.NewFolder(name), "data");
        List<string> flags = ["-server", "-bootstrap-expect=3", $"-node={name}", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}"];
        if (join is not null) flags.Add($"-retry-join={join.LanAddress}");
        return Agent.Launch(new AgentOptions
        {
            Program = EarlierVersion.GetProgram(release),
            NodeName = name,
            Server = false,
            DataDir = data,
            Config = Config,
            Flags = [.. flags],
        });
    }

    /// <summary>Waits until all servers are healthy voters, as the upgrade instructions require.</summary>
    private static Task HealthyAsync(List<Agent> servers) => Until.True(
        async () => await QueryAsync(servers[0], "/v1/operator/autopilot/state") is { Status: 200 } state
            && state.Json.GetProperty("Healthy").GetBoolean() && state.Json.GetProperty("Voters").GetArrayLength() == 3,
        "three healthy servers",
        s_deadline);

    private static async Task<Dictionary<string, string>> IdsAsync(Agent server) =>
        (await server.Api.Get("/v1/operator/raft/configuration")).Expect(200).Json.GetProperty("Servers").EnumerateArray()
            .ToDictionary(static each => each.GetProperty("Node").GetString()!, static each => each.GetProperty("ID").GetString()!);

    /// <summary>Writes new keys and records the acknowledged ones. Failures are ignored, since clients are expected to retry.</summary>
    /// <remarks>The keys have a TTL, and each write is sent twice with one idempotency key.</remarks>
    private static async Task WriteAsync(Agent server, string prefix, ConcurrentDictionary<string, string> written, CancellationToken stop)
    {
        for (int number = 0; !stop.IsCancellationRequested; number++)
        {
            string key = $"{prefix}/{number.ToString(CultureInfo.InvariantCulture)}";
            try
            {
                if ((await PutAsync(server, key)).Status != 200) continue;
                written[key] = key;
                if (await PutAsync(server, key) is { Status: 200 } retry) Assert.Equal("true", retry.Text);
            }
            catch (HttpRequestException)
            {
                await Task.Delay(20, CancellationToken.None);
            }
        }
    }

    private static async Task<AgentResponse> PutAsync(Agent server, string key)
    {
        using var content = new StringContent(key);
        content.Headers.Add("Idempotency-Key", key);
        return await server.Api.Send(HttpMethod.Put, $"/v1/kv/{key}?cas=0&ttl=1h", content);
    }

    private static async Task HasAllAsync(Agent server, ConcurrentDictionary<string, string> written)
    {
        HashSet<string> keys = [];
        await Until.True(
            async () =>
            {
                // A server that has just restarted serves stale reads before it has applied its log.
                AgentResponse response = await server.Api.Get("/v1/kv/writer/?keys&stale");
                if (response.Status == 404) return false;
                keys = [.. JsonSerializer.Deserialize<string[]>(response.Expect(200).Text)!];
                return written.Keys.All(keys.Contains);
            },
            $"{server.Name} has all {written.Count} keys",
            s_deadline);
    }

    private static async Task<AgentResponse?> QueryAsync(Agent server, string path)
    {
        try
        {
            return await server.Api.Get(path);
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
