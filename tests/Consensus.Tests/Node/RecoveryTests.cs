using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Node;

public class RecoveryTests
{
    [Fact]
    public async Task Acknowledged_writes_survive_a_crash()
    {
        SingleServer first = await SingleServer.StartAsync();
        await using (first)
        {
            for (int i = 0; i < 10; i++) await first.ProposeAsync($"p{i}");
            first.Log.HoldSyncs();
            Task<ProposalResult> unfinished = first.ProposeAsync("lost");
            await using SingleServer second = await SingleServer.StartAsync(first.Log.Crash());
            Assert.Equal(Enumerable.Range(0, 10).Select(i => $"p{i}"), second.Machine.Applied);
            Assert.Equal(3ul, second.Node.Status.Term);
            Assert.Equal(1ul, second.Node.Configuration.Index);
            Assert.Equal("MORE", (await second.ProposeAsync("more")).Value);
            first.Log.ReleaseSyncs();
            await unfinished;
        }
    }

    [Fact]
    public async Task A_restart_restores_the_snapshot_and_replays_later_entries()
    {
        SingleServer first = await SingleServer.StartAsync(
            configure: o => o with { Snapshots = new SnapshotPolicy(TimeSpan.FromHours(1), 1000, 2) });
        await using (first)
        {
            for (int i = 0; i < 10; i++) await first.ProposeAsync($"p{i}");
            await first.Node.SnapshotAsync();
            await Until.True(() => first.Log.FirstIndex > 1);
            await first.ProposeAsync("after");
        }

        await using SingleServer second = await SingleServer.StartAsync(first.Log.Crash(), first.Snapshots);
        Assert.Equal([.. Enumerable.Range(0, 10).Select(i => $"p{i}"), "after"], second.Machine.Applied);
        Assert.Equal(12ul, second.Node.Status.LastSnapshotIndex);
        // Only the entries after the snapshot were replayed.
        Assert.InRange(second.Machine.Batches, 1, 2);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task A_log_that_a_snapshot_replaced_does_not_cost_later_entries(ulong lastIndex)
    {
        // The server crashed after it had stored a leader's snapshot of entry 3 in term 3, and before it had removed its log of term 2.
        FakeSnapshotStore snapshots = new();
        await using (ISnapshotSink sink = snapshots.Create(3, 3, SingleServer.SingleVoter, 1))
        {
            new FakeMachine().Capture().WriteTo(sink.Stream, CancellationToken.None);
            await sink.CommitAsync();
        }

        FakeLogStore log = new();
        for (ulong index = 1; index <= lastIndex; index++) log.Append([new LogEntry(index, 2, EntryType.Noop, default)]);
        log.SetHardState(new HardState(3, 0, ""));
        log.Sync();
        await using (SingleServer first = await SingleServer.StartAsync(log, snapshots)) await first.ProposeAsync("after");

        await using SingleServer second = await SingleServer.StartAsync(log.Crash(), snapshots);
        Assert.Equal(["after"], second.Machine.Applied);
    }

    [Fact]
    public async Task A_log_that_ends_with_the_last_entry_of_the_snapshot_is_retained()
    {
        SingleServer first = await SingleServer.StartAsync();
        await first.ProposeAsync("one");
        await first.Node.SnapshotAsync();
        await first.DisposeAsync();
        Assert.Equal(first.Snapshots.List()[0].Index, first.Log.LastIndex);

        await using SingleServer second = await SingleServer.StartAsync(first.Log.Crash(), first.Snapshots);
        Assert.Equal(1ul, second.Log.FirstIndex);
    }

    [Fact]
    public async Task Large_entries_are_applied_a_few_at_a_time()
    {
        SingleServer first = await SingleServer.StartAsync();
        await using (first)
        {
            for (int i = 0; i < 12; i++) await first.Node.ProposeAsync(new byte[1 << 20]);
        }

        await using SingleServer second = await SingleServer.StartAsync(first.Log.Crash());
        await second.Node.BarrierAsync();
        Assert.Equal((12, 3), (second.Machine.Applied.Count, second.Machine.Batches));
    }

    [Fact]
    public async Task A_corrupt_snapshot_falls_back_to_the_previous_one()
    {
        SingleServer first = await SingleServer.StartAsync();
        await first.ProposeAsync("one");
        await first.Node.SnapshotAsync();
        await first.ProposeAsync("two");
        SnapshotMeta newest = (await first.Node.SnapshotAsync()).Snapshot!;
        await first.DisposeAsync();
        first.Snapshots.Damaged.Add(newest.Id);

        await using SingleServer second = await SingleServer.StartAsync(first.Log.Crash(), first.Snapshots);
        Assert.Equal(["one", "two"], second.Machine.Applied);
        Assert.Equal(3ul, second.Node.Status.LastSnapshotIndex);
    }

    [Fact]
    public async Task Without_any_readable_snapshot_the_start_fails()
    {
        SingleServer first = await SingleServer.StartAsync();
        await first.ProposeAsync("one");
        first.Snapshots.Damaged.Add((await first.Node.SnapshotAsync()).Snapshot!.Id);
        await first.DisposeAsync();
        await using SingleServer second = new(first.Log.Crash(), first.Snapshots);
        InvalidDataException e = await Assert.ThrowsAsync<InvalidDataException>(() => second.Node.StartAsync(SingleServer.SingleVoter));
        Assert.Equal("failed to load any existing snapshots: snapshot 2-3-0: 2-3-0: bad block at 0", e.Message);
    }

    [Fact]
    public async Task A_snapshot_that_cannot_even_be_listed_fails_the_start_and_is_named()
    {
        SingleServer first = await SingleServer.StartAsync();
        await first.ProposeAsync("one");
        await first.DisposeAsync();
        first.Snapshots.Unlisted.Add("meta.json: nonsense");
        await using SingleServer second = new(first.Log.Crash(), first.Snapshots);
        InvalidDataException e = await Assert.ThrowsAsync<InvalidDataException>(() => second.Node.StartAsync(SingleServer.SingleVoter));
        Assert.Equal("failed to load any existing snapshots: meta.json: nonsense", e.Message);
    }

    [Fact]
    public async Task A_log_that_does_not_reach_back_to_the_snapshot_fails_the_start()
    {
        SingleServer first = await SingleServer.StartAsync();
        for (int i = 0; i < 10; i++) await first.ProposeAsync($"p{i}");
        await first.DisposeAsync();
        first.Log.TruncateHead(5);
        await using SingleServer second = new(first.Log.Crash());
        InvalidDataException e = await Assert.ThrowsAsync<InvalidDataException>(() => second.Node.StartAsync());
        Assert.Equal("the raft log starts at entry 6, but fakes holds no snapshot", e.Message);
    }

    [Fact]
    public async Task A_gap_after_an_older_snapshot_names_the_damaged_one()
    {
        SingleServer first = await SingleServer.StartAsync();
        await first.ProposeAsync("one");
        await first.Node.SnapshotAsync();
        for (int i = 0; i < 10; i++) await first.ProposeAsync($"p{i}");
        await first.DisposeAsync();
        first.Log.TruncateHead(8);
        first.Snapshots.Unlisted.Add("meta.json: nonsense");
        await using SingleServer second = new(first.Log.Crash(), first.Snapshots);
        InvalidDataException e = await Assert.ThrowsAsync<InvalidDataException>(() => second.Node.StartAsync());
        Assert.Equal("the raft log starts at entry 9, but fakes holds no snapshot after entry 3 that is intact: meta.json: nonsense", e.Message);
    }

    [Fact]
    public async Task Only_new_voters_can_bootstrap()
    {
        await using SingleServer server = await SingleServer.StartAsync();
        Assert.Equal("bootstrap only works on new clusters", await server.Node.BootstrapAsync(SingleServer.SingleVoter));
        ClusterConfiguration others = new([new RaftServer(Suffrage.Voter, "b", "127.0.0.2:8300")]);
        Assert.Equal(RaftErrors.NotVoter, await server.Node.BootstrapAsync(others));
    }

    [Fact]
    public async Task A_server_waits_until_it_is_bootstrapped()
    {
        await using SingleServer server = new();
        await server.Node.StartAsync();
        Assert.Equal(RaftErrors.NotLeader, (await server.ProposeAsync("one")).Error);
        Assert.Equal(RaftErrors.NotLeader, await server.Node.VerifyLeaderAsync());
        Assert.Null(await server.Node.BootstrapAsync(SingleServer.SingleVoter));
        await Until.True(() => server.Node.Status.Role == RaftRole.Leader);
        Assert.Equal("ONE", (await server.ProposeAsync("one")).Value);
    }

    [Fact]
    public async Task A_peers_file_recovers_a_cluster_that_lost_quorum()
    {
        string directory = Directory.CreateTempSubdirectory("raft-peers").FullName;
        RaftOptions WithPeers(RaftOptions o) => o with { PeersDirectory = directory };
        SingleServer first = await SingleServer.StartAsync(configure: WithPeers);
        await first.ProposeAsync("one");
        // With a second voter the server cannot commit alone, so the change stays uncommitted. All earlier entries are committed.
        Task<ProposalResult> change = first.Node.ChangeConfigurationAsync(
            new ConfigurationChange(ConfigurationChangeKind.AddVoter, "b", "127.0.0.2:8300")).AsTask();
        await Until.True(() => first.Log.DurableLastIndex == 4);
        FakeLogStore log = first.Log.Crash();
        await first.DisposeAsync();
        Assert.NotNull((await change).Error);

        // UTF-16, as PowerShell redirection writes it, and with field names in mixed case.
        await File.WriteAllTextAsync(
            Path.Combine(directory, "peers.json"), """[{"ID": "a", "Address": "127.0.0.1:8300", "Non_Voter": null}]""", System.Text.Encoding.Unicode);
        await using SingleServer second = await SingleServer.StartAsync(log, first.Snapshots, WithPeers);
        Assert.Equal(["one"], second.Machine.Applied);
        Assert.Equal(SingleServer.SingleVoter.Servers, second.Node.Configuration.Configuration.Servers);
        Assert.Equal(1ul, second.Node.Configuration.Index);
        Assert.Equal(4ul, second.Node.Status.LastSnapshotIndex);
        Assert.False(File.Exists(Path.Combine(directory, "peers.json")));
        Assert.Equal("TWO", (await second.ProposeAsync("two")).Value);
        Directory.Delete(directory, recursive: true);
    }

    [Fact]
    public async Task A_peers_file_present_at_first_start_is_removed_unread()
    {
        string directory = Directory.CreateTempSubdirectory("raft-peers").FullName;
        await File.WriteAllTextAsync(Path.Combine(directory, "peers.json"), "nonsense");
        await using SingleServer server = await SingleServer.StartAsync(configure: o => o with { PeersDirectory = directory });
        Assert.False(File.Exists(Path.Combine(directory, "peers.json")));
        Assert.True(File.Exists(Path.Combine(directory, "peers.info")));
        Directory.Delete(directory, recursive: true);
    }

    [Theory]
    [InlineData("nonsense")]
    [InlineData("""["127.0.0.1:8300"]""")]
    [InlineData("""[{"id": "a", "address": "127.0.0.1:8300", "non_voter": true}]""")]
    public async Task An_invalid_peers_file_fails_the_start(string content)
    {
        string directory = Directory.CreateTempSubdirectory("raft-peers").FullName;
        await File.WriteAllTextAsync(Path.Combine(directory, "peers.info"), "");
        await File.WriteAllTextAsync(Path.Combine(directory, "peers.json"), content);
        await using SingleServer server = new(configure: o => o with { PeersDirectory = directory });
        InvalidDataException e = await Assert.ThrowsAsync<InvalidDataException>(() => server.Node.StartAsync(SingleServer.SingleVoter));
        Assert.StartsWith("recovery failed to parse peers.json", e.Message, StringComparison.Ordinal);
        Assert.EndsWith($"(file {Path.Combine(directory, "peers.json")})", e.Message, StringComparison.Ordinal);
        Directory.Delete(directory, recursive: true);
    }
}
