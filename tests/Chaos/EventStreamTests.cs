using System.Net.Sockets;
using System.Text.Json;
using Consul.Fast.Chaos.Tests.Checks;
using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests;

/// <summary>Event streams while leaders are killed.</summary>
public sealed class EventStreamTests(ITestOutputHelper output)
{
    private const int Kills = 3;
    private const int CommitsBetweenKills = 30;

    /// <summary>Each transaction creates two new keys, so the final keys and their indexes are the complete history.</summary>
    [LabFact]
    public async Task No_event_is_lost_or_repeated_across_leader_kills()
    {
        if (LabMachine.TestsReference)
        {
            output.WriteLine("Consul has no event streams.");
            return;
        }

        var journal = new TestJournal(output, "event-streams");
        await journal.RunAsync(async () =>
        {
            using LabCluster cluster = await LabCluster.StartAsync(3, journal, raftMultiplier: 3);
            using var stop = new CancellationTokenSource();
            Follower[] followers =
            [
                .. from server in cluster.Servers
                   from mode in (string[])["leader", "stale"]
                   select new Follower(cluster.Servers, server.Index, mode),
            ];
            Task following = Task.WhenAll(followers.Select(follower => follower.RunAsync(stop.Token)));
            try
            {
                await Until.True(() => followers.All(static follower => follower.IsOpen), "all streams are open");
                await KillLeadersDuringWritesAsync(cluster);
                string[] history = await ReadHistoryAsync(await cluster.WaitForLeader());
                journal.Note($"{history.Length} commits; {followers.Sum(static follower => follower.Connections)} connections");
                await Until.True(
                    () => followers.All(each => each.Commits.Contains(history[^1]) || each.HasResynced), "the last event arrives");
                Assert.All(followers, follower => Assert.Equal(history, follower.Commits));
            }
            finally
            {
                await stop.CancelAsync();
                await following;
            }

            FinalChecks.LogsAreClean(cluster.Servers);
        });
    }

    private static async Task KillLeadersDuringWritesAsync(LabCluster cluster)
    {
        int acknowledged = 0;
        using var stop = new CancellationTokenSource();
        Task writing = Task.WhenAll(cluster.Servers.Select(WriteAsync));
        try
        {
            for (int kill = 0; kill < Kills; kill++)
            {
                await WaitForCommitsAsync();
                LabServer leader = await cluster.WaitForLeader();
                await leader.KillAsync();
                await WaitForCommitsAsync();
                leader.Start();
                await cluster.WaitForVoters();
            }
        }
        finally
        {
            await stop.CancelAsync();
            await writing;
        }

        await FinalChecks.Converged(cluster);

        Task WaitForCommitsAsync()
        {
            int target = Volatile.Read(ref acknowledged) + CommitsBetweenKills;
            return Until.True(() => Volatile.Read(ref acknowledged) >= target, "writes are acknowledged");
        }

        async Task WriteAsync(LabServer server)
        {
            for (int number = 0; !stop.IsCancellationRequested; number++)
            {
                string operations = JsonSerializer.Serialize(
                    "ab".Select(part => new { KV = new { Verb = "cas", Key = $"log/{server.Name}/{number}/{part}", Index = 0 } }));
                if ((await server.Http.Put("/v1/txn", operations)).Is(200)) Interlocked.Increment(ref acknowledged);
                await Task.Delay(20, CancellationToken.None);
            }
        }
    }

    private static async Task<string[]> ReadHistoryAsync(LabServer leader)
    {
        Reply listing = default;
        await Until.True(async () => (listing = await leader.Http.Get("/v1/kv/log/?recurse&consistent")).Is(200), "the keys are listed");
        return
        [
            .. from entry in listing.Response!.Json.EnumerateArray()
               group entry by entry.GetProperty("ModifyIndex").GetUInt64() into commit
               orderby commit.Key
               select Describe(commit.Key, commit),
        ];
    }

    private static string Describe(ulong index, IEnumerable<JsonElement> changes) =>
        $"{index}: {string.Join(' ', changes.Select(static change => change.GetProperty("Key").GetString()))}";

    /// <summary>Streams the prefix, and resumes at the next server whenever its stream ends.</summary>
    private sealed class Follower(IReadOnlyList<LabServer> servers, int firstServer, string mode)
    {
        private volatile string[] _commits = [];
        private volatile string? _lastId;

        public string[] Commits => _commits;

        public bool IsOpen => _lastId is not null;

        public bool HasResynced { get; private set; }

        public int Connections { get; private set; }

        public async Task RunAsync(CancellationToken stop)
        {
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 });
            for (int server = firstServer; !stop.IsCancellationRequested; server++)
            {
                try
                {
                    string url = $"http://{servers[server % servers.Count].Address}:{LabHttp.Port}/v1/stream/kv/log/?recurse&{mode}";
                    using SseClient stream = await SseClient.OpenAsync(http, url, _lastId);
                    Connections++;
                    while (await stream.ReadBlockAsync().WaitAsync(stop) is { } next) Record(next);
                }
                catch (Exception ex) when (ex is HttpRequestException or SocketException or IOException or OperationCanceledException)
                {
                    await Task.Delay(50, CancellationToken.None);
                }
            }
        }

        private void Record(SseEvent next)
        {
            if (next.Type == "change") _commits = [.. _commits, Describe(next.Index, next.Json.GetProperty("Changes").EnumerateArray())];
            if (next.Type == "resync" && IsOpen) (_commits, HasResynced) = ([.. _commits, $"resync from {_lastId} to {next.Id}"], true);
            _lastId = next.Id ?? _lastId;
        }
    }
}
