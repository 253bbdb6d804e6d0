using Consul.Fast.Chaos.Tests.Checks;
using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests;

/// <summary>
/// The responses that a caller in one datacenter gets while a remote three-server datacenter goes through each kind of outage.
/// </summary>
public sealed class OutageTests(ITestOutputHelper output)
{
    private const string Key = "/v1/kv/key?dc=dc2";
    private const string Cached = "/v1/health/service/consul?dc=dc2&cached";
    private const string Unreachable = "Remote DC has no server currently reachable";
    private static readonly TimeSpan s_returnMax = TimeSpan.FromSeconds(90);

    [LabFact]
    public async Task Outages_affect_only_requests_to_their_datacenter()
    {
        var journal = new TestJournal(output, "outages");
        await journal.RunAsync(async () =>
        {
            using LabWan wan = await LabWan.StartAsync([1, 3], journal);
            LabServer[] far = [.. wan.Agents.Skip(1).Take(3)];
            using var caller = new LabHttp(wan.Agents[0].Address, Until.Deadline);
            await Until.True(async () => await far[0].VotersAsync() is { Count: 3 }, "all servers vote", s_returnMax);
            await WriteAsync(caller, "first");
            await EachDiesAndReturns(caller, far, journal);
            await EachFallsSilent(caller, far, wan);
            await WaitForNoLeader(caller, far, journal);
            await AllFallSilent(caller, wan);
            FinalChecks.LogsAreClean(wan.Agents);
        });
    }

    /// <summary>Kills and restarts each server in turn, which covers both the server that handles the RPC and the leader.</summary>
    private static async Task EachDiesAndReturns(LabHttp caller, LabServer[] far, TestJournal journal)
    {
        foreach (LabServer server in far)
        {
            AgentResponse before = await RespondAsync(caller, Key);
            Task<Reply> waiting = caller.Get($"{Key}&raw&index={before.Index}");
            await server.KillAsync();
            await WriteAsync(caller, server.Name);
            Reply woken = await waiting;
            journal.Note($"{server.Name} died; the query under way: {woken}");
            Assert.True(woken.Response?.Text == server.Name || woken.ToString().StartsWith("500 rpc error", StringComparison.Ordinal), $"{woken}");
            server.Start();
            await Until.True(
                async () => (await server.Http.Get($"{Key}&raw&stale")).Response?.Text == server.Name, $"{server.Name} is back");
            Reply first = await caller.Get($"{Key}&stale");
            Assert.True(first.Is(200), $"the first read after the return of {server.Name}: {first}");
        }
    }

    /// <summary>
    /// Gossip detects no failure, because indirect probes succeed. The deadline is shorter than the connection keep-alive.
    /// </summary>
    private static async Task EachFallsSilent(LabHttp caller, LabServer[] far, LabWan wan)
    {
        foreach (LabServer server in far)
        {
            wan.Network.Drop(0, server.Index);
            await RespondAsync(caller, Key);
            wan.TestJournal.Note($"answered without {server.Name}");
            wan.Network.HealAll();
        }
    }

    private static async Task WaitForNoLeader(LabHttp caller, LabServer[] far, TestJournal journal)
    {
        foreach (LabServer server in far[1..]) await server.KillAsync();
        await Until.True(async () => (await caller.Get("/v1/status/leader?dc=dc2")).Response?.Text.Trim() == "\"\"", "nobody leads");
        Reply[] rejected = await Task.WhenAll(caller.Get(Key), caller.Get($"{Key}&consistent"), caller.Put(Key, "refused"));
        Assert.All(rejected, static reply => Assert.Equal("500 rpc error making call: No cluster leader", reply.ToString()));
        await RespondAsync(caller, $"{Key}&stale");
        foreach (LabServer server in far[1..]) server.Start();
        await WriteAsync(caller, "led again");
        journal.Note("led again");
    }

    private static async Task AllFallSilent(LabHttp caller, LabWan wan)
    {
        await RespondAsync(caller, Cached);
        wan.Cut(0, 1);
        await Until.True(async () => (await caller.Get(Key)).Response?.Text == Unreachable, "dc2 counts as gone", s_returnMax);
        wan.TestJournal.Note("dc2 counts as gone");
        Assert.Equal("[\"dc1\",\"dc2\"]", (await RespondAsync(caller, "/v1/catalog/datacenters")).Text.Trim());
        Assert.NotEmpty((await RespondAsync(caller, Cached)).Json.EnumerateArray());
        Assert.Equal("500 No path to datacenter", (await caller.Get("/v1/snapshot?dc=dc2")).ToString());
        Assert.True((await caller.Put("/v1/kv/own", "1")).Is(200));
        wan.Network.HealAll();
        await WriteAsync(caller, "back");
        wan.TestJournal.Note("dc2 is back");
    }

    private static Task WriteAsync(LabHttp caller, string value) =>
        Until.True(async () => (await caller.Put(Key, value)).Is(200), $"dc2 takes the value '{value}'", s_returnMax);

    private static async Task<AgentResponse> RespondAsync(LabHttp caller, string path)
    {
        Reply reply = default;
        await Until.True(async () => (reply = await caller.Get(path)).Is(200), path);
        return reply.Response!;
    }
}
