using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests;

/// <summary>A client that never retries sees no failed or duplicated write while leaders are killed.</summary>
public sealed class ExactlyOnceTests(ITestOutputHelper output)
{
    private const int Servers = 3, Kills = 3, WritersPerAgent = 4;
    private const string Counter = "/v1/kv/counter";

    private static readonly TimeSpan s_clientTimeout = TimeSpan.FromMinutes(2);

    /// <summary>A broadcast can miss a member, whose first push/pull then repairs that up to a minute after its start.</summary>
    private static readonly TimeSpan s_gossipDeadline = TimeSpan.FromMinutes(2);

    private int _increments;
    private volatile bool _isStopped;

    [LabFact]
    public async Task Counter_is_exact_after_repeated_leader_kills()
    {
        // Consul has no state levels.
        if (LabMachine.TestsReference) return;
        var journal = new TestJournal(output, "exactly-once");
        await journal.RunAsync(async () =>
        {
            using LabWan lab = await LabWan.StartAsync([Servers], journal, clients: 2);
            LabServer[] servers = [.. lab.Agents.Take(Servers)], clients = [.. lab.Agents.Skip(Servers)];
            await WaitForVotersAsync(servers);
            foreach (LabServer client in clients)
                await Until.True(async () => await CountAnnouncementsAsync(client) == Servers, $"{client.Name} knows the level", s_gossipDeadline);
            await Until.True(async () => (await servers[0].Http.Put(Counter, "0")).Is(200), "the counter");

            Task[] writers = [.. clients.SelectMany(client => Enumerable.Range(0, WritersPerAgent).Select(_ => IncrementAsync(client)))];
            try
            {
                for (int kill = 0; kill < Kills && !writers.Any(static writer => writer.IsCompleted); kill++)
                {
                    LabServer leader = await FindLeaderAsync(servers);
                    await leader.KillAsync();
                    int before = Volatile.Read(ref _increments);
                    await Until.True(() => Volatile.Read(ref _increments) > before + 20, $"increments without {leader.Name}");
                    leader.Start();
                    await WaitForVotersAsync(servers);
                }
            }
            finally
            {
                _isStopped = true;
                await Task.WhenAll(writers);
            }

            Reply total = default;
            await Until.True(async () => (total = await clients[0].Http.Get($"{Counter}?raw&consistent")).Is(200), "the total");
            journal.Note($"{_increments} increments");
            Assert.Equal(_increments, int.Parse(total.Response!.Text, CultureInfo.InvariantCulture));
        });
    }

    private static async Task<int> CountAnnouncementsAsync(LabServer client) =>
        (await client.Http.Get("/v1/agent/members")).Response is { Status: 200 } members
            ? members.Json.EnumerateArray().Count(static member => member.GetProperty("Tags").TryGetProperty("cf_state", out _)) : 0;

    private static async Task WaitForVotersAsync(LabServer[] servers)
    {
        foreach (LabServer server in servers)
        {
            await Until.True(
                async () => (await server.VotersAsync())?.Count == Servers && (await server.Http.Get("/v1/kv/none?consistent")).Is(404),
                $"{server.Name} follows a leader of {Servers} voters");
        }
    }

    private static async Task<LabServer> FindLeaderAsync(LabServer[] servers)
    {
        int leader = -1;
        await Until.True(
            async () => (leader = Array.FindIndex(
                await Task.WhenAll(servers.Select(static server => server.RaftAsync())), static state => state is { IsLeader: true })) >= 0,
            "a leader");
        return servers[leader];
    }

    /// <summary>Counts the compare-and-sets that return true. A lost or repeated write makes the total wrong.</summary>
    private async Task IncrementAsync(LabServer agent)
    {
        using var http = new LabHttp(agent.Address, s_clientTimeout);
        while (!_isStopped)
        {
            if ((await http.Get(Counter)).Response is not { Status: 200 } read) continue;
            JsonElement entry = read.Json[0];
            int value = int.Parse(Encoding.ASCII.GetString(entry.GetProperty("Value").GetBytesFromBase64()), CultureInfo.InvariantCulture);
            string next = (value + 1).ToString(CultureInfo.InvariantCulture);
            Reply reply = await http.Put($"{Counter}?cas={entry.GetProperty("ModifyIndex")}", next);
            Assert.True(reply.Is(200), $"a write through {agent.Name} failed: {reply}");
            if (reply.Response!.Json.GetBoolean()) Interlocked.Increment(ref _increments);
        }
    }
}
