using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Performs a rolling upgrade from an earlier version while clients write.</summary>
public sealed class UpgradeTests
{
    private const string Config = """
        {"gossip_lan":{"gossip_interval":"20ms","probe_interval":"200ms","probe_timeout":"100ms","suspicion_mult":2},
        "performance":{"raft_multiplier":1},"retry_interval":"200ms","autopilot":{"server_stabilization_time":"1s"}}
        """;

    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(60);

    [PeerTheory(EarlierVersion.Name)]
    [InlineData("f527340")]
    [InlineData("35de41bc")]
    public async Task Rolling_upgrade_loses_no_acknowledged_writes(string release)
    {
        List<Agent> servers = [];
        using var stop = new CancellationTokenSource();
        try
        {
            for (int n = 1; n <= 3; n++) servers.Add(Launch(release, $"s{n}", servers.FirstOrDefault()));
            await HealthyAsync(servers);
            Dictionary<string, string> ids = await IdsAsync(servers[0]);
            var written = new ConcurrentDictionary<string, string>();
            Task[] writers = [.. servers.Select((server, i) => WriteAsync(server, $"writer/{i}", written, stop.Token))];
            foreach (Agent server in servers)
            {
                int before = written.Count;
                server.Send(Signal.Terminate);
                await server.WaitForExit();
                await Until.True(() => written.Count > before + 50, "the others take writes", s_deadline);
                server.Program = ProgramFile.FullPath;
                server.Start();
                // Autopilot takes a moment to notice that a server is down.
                await Until.True(server.Api.HasLeader, "it follows the leader", s_deadline);
                await HealthyAsync(servers);
            }

            await stop.CancelAsync();
            await Task.WhenAll(writers);
            Assert.Equal(ids, await IdsAsync(servers[0]));
            Assert.All(servers, static server => Assert.Contains("Consul.Fast", server.Output.Text, StringComparison.Ordinal));
            foreach (Agent server in servers) await HasAllAsync(server, written);
        }
        catch (TimeoutException fault)
        {
            throw new InvalidOperationException(string.Join("\n\n", servers.Select(static s => $"=== {s.Name}\n{s.Output.Text}")), fault);
        }
        finally
        {
            await stop.CancelAsync();
            foreach (Agent server in servers) server.Dispose();
        }
    }

    private static Agent Launch(string release, string name, Agent? join)
    {
        string data = Path.Combine(Leftovers.NewFolder(name), "data");
        List<string> flags = ["-server", "-bootstrap-expect=3", $"-node={name}", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}"];
        if (join is not null) flags.Add($"-retry-join={join.LanAddress}");
        return Agent.Launch(new AgentOptions
        {
            Program = EarlierVersion.ProgramOf(release),
            NodeName = name,
            Server = false,
            DataDir = data,
            Config = Config,
            Flags = [.. flags],
        });
    }

    /// <summary>Waits until all servers are healthy voters, as the upgrade instructions require.</summary>
    private static Task HealthyAsync(List<Agent> servers) => Until.True(
        async () => await AskAsync(servers[0], "/v1/operator/autopilot/state") is { Status: 200 } state
            && state.Json.GetProperty("Healthy").GetBoolean() && state.Json.GetProperty("Voters").GetArrayLength() == 3,
        "three healthy servers",
        s_deadline);

    private static async Task<Dictionary<string, string>> IdsAsync(Agent server) =>
        (await server.Api.Get("/v1/operator/raft/configuration")).Expect(200).Json.GetProperty("Servers").EnumerateArray()
            .ToDictionary(static each => each.GetProperty("Node").GetString()!, static each => each.GetProperty("ID").GetString()!);

    /// <summary>Writes new keys and records the acknowledged ones. Failures are ignored, since clients are expected to retry.</summary>
    private static async Task WriteAsync(Agent server, string prefix, ConcurrentDictionary<string, string> written, CancellationToken stop)
    {
        for (int number = 0; !stop.IsCancellationRequested; number++)
        {
            string key = $"{prefix}/{number.ToString(CultureInfo.InvariantCulture)}";
            try
            {
                if ((await server.Api.Put($"/v1/kv/{key}", key)).Status == 200) written[key] = key;
            }
            catch (HttpRequestException)
            {
                await Task.Delay(20, CancellationToken.None);
            }
        }
    }

    private static async Task HasAllAsync(Agent server, ConcurrentDictionary<string, string> written)
    {
        HashSet<string> keys = [];
        await Until.True(
            async () =>
            {
                Answer answer = (await server.Api.Get("/v1/kv/writer/?keys&stale")).Expect(200);
                keys = [.. JsonSerializer.Deserialize<string[]>(answer.Text)!];
                return written.Keys.All(keys.Contains);
            },
            $"{server.Name} has all {written.Count} keys",
            s_deadline);
    }

    private static async Task<Answer?> AskAsync(Agent server, string path)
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
