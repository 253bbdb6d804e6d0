using System.Globalization;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Acl.Writes;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using CollidingWrites = Consul.Fast.Daemon.Tests.Acl.Writes.RandomWrites;

namespace Consul.Fast.Cluster.Tests;

/// <summary>
/// No write changes a row that its token may not write, among concurrent writes, elections and restarts. The test replays the final Raft
/// log one entry at a time, and finds each entry's token by its write ID.
/// </summary>
public sealed class ConcurrentWritePropertyTests
{
    private const int WritesPerRound = 200, WritesPerBurst = 10;
    private const ulong Sender = 1;

    private static readonly TimeSpan SyncTime = TimeSpan.FromMilliseconds(5);

    /// <summary>The tables in which a narrow token has changed a row whose previous change was not committed yet.</summary>
    private readonly HashSet<string> _sharedTables = [];

    private readonly List<(Authorizer Token, Task<string> Request)> _sent = [];

    private static int Seed => int.Parse(Environment.GetEnvironmentVariable("CONSUL_FAST_TEST_SEED") ?? "1", CultureInfo.InvariantCulture);

    [Fact]
    public Task Every_changed_row_is_writable_by_the_token() => RunAsync(Seed, rounds: 12, isHot: false);

    [Fact]
    public async Task The_same_holds_for_writes_that_share_a_commit()
    {
        // Which writes share a commit depends on the thread schedule, so one run may miss a table.
        HashSet<string> tables = ["check", "config", "node", "service"];
        for (int run = 0; run < 5 && !_sharedTables.IsSupersetOf(tables); run++)
        {
            _sent.Clear();
            await RunAsync(Seed + run, rounds: 16, isHot: true);
        }

        Assert.Superset(tables, _sharedTables);
    }

    [Theory]
    [Trait("Suite", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public Task The_same_holds_for_a_longer_run(bool isHot) => RunAsync(seed: 2, rounds: 48, isHot);

    [Fact]
    public Task Deleted_ACL_object_never_returns() => VirtualCluster.RunAsync(Seed, async cluster =>
    {
        var random = new Random(Seed);
        ClusterAgent[] servers = await AclCluster.StartAsync(cluster, 3);
        foreach (ClusterAgent server in servers) server.DiskDelay = SyncTime;
        for (int round = 0; round < 12; round++)
        {
            ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3);
            Task<string>[] deletions = [.. ((string[])["token", "policy", "role"]).Select(kind => UpdateAndDeleteAsync(kind, $"{kind}{round}"))];
            await cluster.Delay(SyncTime * 3 * random.NextDouble());
            if (round % 4 == 3) await leader.Server.Consensus.TransferLeadershipAsync();
            foreach (string path in await Task.WhenAll(deletions))
                Assert.True((await servers[0].Api.Get($"{path}?consistent")).Status is 403 or 404, $"{path} has returned");
        }

        async Task<string> UpdateAndDeleteAsync(string kind, string name)
        {
            string Body(int version) => kind == "token" ? $$"""{"Description":"{{version}}"}""" : $$"""{"Name":"{{name}}","Description":"{{version}}"}""";
            AgentResponse created = (await servers[0].Api.Put($"/v1/acl/{kind}", Body(0))).Expect(200);
            string path = $"/v1/acl/{kind}/{created.Json.GetProperty(kind == "token" ? "AccessorID" : "ID")}";
            await Task.WhenAll(Enumerable.Range(0, 6).Select(async version =>
            {
                await cluster.Delay(SyncTime * 2 * Random.Shared.NextDouble());
                Api api = servers[version % servers.Length].Api;
                if (version == 0) (await api.Delete(path)).Expect(200);
                else await api.Put(path, Body(version));
            }));
            return path;
        }
    });

    /// <param name="isHot">Whether the writes come in bursts that differ in few choices, and therefore mostly select the same records.</param>
    private Task RunAsync(int seed, int rounds, bool isHot) => VirtualCluster.RunAsync(seed, async cluster =>
    {
        var random = new Random(seed);
        ClusterAgent[] servers = await AclCluster.StartAsync(cluster, 3);
        List<(string Secret, Authorizer Authorizer)> tokens = [.. Enumerable.Repeat((AclCluster.Management, Authorizer.ManageAll), 10)];
        foreach (string rules in Enumerable.Range(0, 20).Select(_ => CollidingWrites.CreateNarrowRules(random)))
            tokens.Add(((await AclCluster.CreateTokenAsync(servers[0], rules)).Secret, TestAuthorizers.Create(rules)));
        for (int round = 0; round < rounds; round++)
        {
            ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3), follower = cluster.FindFollower(leader);
            ClusterState state = leader.Server.Store.Current;
            var choices = new RepeatedChoices(random);
            var writes = new CollidingWrites(() => state, choices);
            if (round % 4 == 3) await RestartAsync(servers);
            foreach (ClusterAgent server in servers) server.DiskDelay = SyncTime;
            for (int i = 0; i < WritesPerRound; i++)
            {
                (string secret, Authorizer authorizer) = tokens[random.Next(tokens.Count)];
                choices.BeginWrite(isRepeated: isHot && i % WritesPerBurst > 0);
                var id = new WriteId { High = Sender, Low = (ulong)_sent.Count };
                _sent.Add((authorizer, writes.SendAsync(follower.Server.Services, secret, id)));
                if (i % WritesPerBurst == WritesPerBurst - 1) await cluster.Delay(TimeSpan.FromMilliseconds(random.Next(20)));
                if (i != WritesPerRound / 2) continue;
                if (round % 4 == 1) await leader.Server.Consensus.TransferLeadershipAsync();
                if (round % 4 == 2) await RestartAsync(leader);
            }

            await Task.WhenAll(_sent.Select(static each => each.Request));
            await cluster.PutAsync(follower, "round", $"{round}");
        }

        Assert.InRange(await ReplayAsync(cluster, await cluster.AgreeOnLeaderAsync(3)), rounds * WritesPerRound / 50, int.MaxValue);
    });

    private static async Task RestartAsync(params ClusterAgent[] servers)
    {
        foreach (ClusterAgent server in servers) await server.KillAsync();
        foreach (ClusterAgent server in servers) await server.StartAsync();
    }

    private static CommandOrigin? ReadOrigin(LogEntry entry)
    {
        var reader = new MsgPackReader(entry.Data.Span[1..]);
        return entry.Data.Span[0] == (byte)CommandType.Envelope ? CommandOriginCodec.Read(ref reader) : null;
    }

    /// <returns>The number of writes with a narrow token that have changed a row.</returns>
    private async Task<int> ReplayAsync(VirtualCluster cluster, ClusterAgent leader)
    {
        using var timers = new TimerWheel(cluster.Time);
        var store = new StateStore(new WatchHub(timers), cluster.Time);
        int changes = 0;
        var proposedAt = new Dictionary<string, long>();
        for (ulong index = 1; index <= leader.Server.Consensus.Status.AppliedIndex; index++)
        {
            Assert.True(leader.RaftLog.TryRead(index, out LogEntry entry));
            if (entry.Type != EntryType.Command) continue;
            ClusterState before = store.Current;
            store.Apply([entry], new object?[1]);
            if (ReadOrigin(entry) is not { WriteId: { High: Sender } id } origin) continue;
            (Authorizer token, Task<string> request) = _sent[(int)id.Low];
            var change = new StateChange(before, store.Current, token) { IsConcurrent = true };
            foreach (string row in change.Rows)
            {
                bool isShared = origin.UnixMilliseconds - proposedAt.GetValueOrDefault(row) < SyncTime.TotalMilliseconds;
                if (isShared && token != Authorizer.ManageAll) _sharedTables.Add(row.Split(' ')[0]);
                proposedAt[row] = origin.UnixMilliseconds;
            }

            if (token == Authorizer.ManageAll) continue;
            Assert.False(change.Unauthorized.Any(), $"entry {index}: {await request}\nchanged\n{string.Join('\n', change.Unauthorized)}");
            if (change.Rows.Any()) changes++;
        }

        return changes;
    }

    /// <summary>Repeats the choices of a burst's first write, except for a few.</summary>
    private sealed class RepeatedChoices(Random random) : Random
    {
        private readonly List<double> _first = [];
        private int _position;

        public void BeginWrite(bool isRepeated)
        {
            _position = 0;
            if (!isRepeated) _first.Clear();
        }

        protected override double Sample()
        {
            if (_position == _first.Count) _first.Add(random.NextDouble());
            double repeated = _first[_position++];
            return random.Next(6) == 0 ? random.NextDouble() : repeated;
        }
    }
}
