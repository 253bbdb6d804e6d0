using System.Text;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Node;

public class SnapshotTests
{
    [Fact]
    public async Task A_snapshot_holds_the_last_command_and_the_configuration()
    {
        await using SingleServer server = await SingleServer.StartAsync();
        Assert.Equal((null, RaftErrors.NothingNew), await server.Node.SnapshotAsync());
        await server.ProposeAsync("one");
        (SnapshotMeta? snapshot, string? error) = await server.Node.SnapshotAsync();
        Assert.Null(error);
        Assert.Equal((3ul, 2ul, 1ul), (snapshot!.Index, snapshot.Term, snapshot.ConfigurationIndex));
        Assert.Equal(SingleServer.SingleVoter.Servers, snapshot.Configuration.Servers);
        await Until.True(() => server.Node.Status.LastSnapshotIndex == 3);
        Assert.Equal("one", await ReadAsync(server.Snapshots.Open(snapshot)));
    }

    [Fact]
    public async Task A_snapshot_includes_a_configuration_newer_than_the_last_command()
    {
        await using SingleServer server = await SingleServer.StartAsync();
        await server.ProposeAsync("one");
        ProposalResult change = await server.Node.ChangeConfigurationAsync(
            new ConfigurationChange(ConfigurationChangeKind.AddNonVoter, "b", "127.0.0.2:8300"));
        Assert.Equal(4ul, change.Index);
        SnapshotMeta snapshot = (await server.Node.SnapshotAsync()).Snapshot!;
        Assert.Equal((4ul, 4ul, 2), (snapshot.Index, snapshot.ConfigurationIndex, snapshot.Configuration.Servers.Count));
        Assert.Equal("one", await ReadAsync(server.Snapshots.Open(snapshot)));
    }

    [Fact]
    public async Task A_grown_log_is_snapshotted_and_compacted_automatically()
    {
        await using SingleServer server = await SingleServer.StartAsync(
            configure: o => o with { Snapshots = new SnapshotPolicy(TimeSpan.FromMilliseconds(20), 50, 10) });
        for (int i = 0; i < 60; i++) await server.ProposeAsync($"p{i}");
        await Until.True(() => server.Node.Status.LastSnapshotIndex > 0);
        ulong snapshot = server.Node.Status.LastSnapshotIndex;
        await Until.True(() => server.Log.FirstIndex > 1);
        Assert.InRange(snapshot, 50ul, 62ul);
        Assert.InRange(server.Log.FirstIndex, 40ul, snapshot + 1);
    }

    [Fact]
    public async Task The_policy_can_be_replaced_while_running()
    {
        await using SingleServer server = await SingleServer.StartAsync(
            configure: o => o with { Snapshots = new SnapshotPolicy(TimeSpan.FromMilliseconds(20), 1000, 10) });
        for (int i = 0; i < 20; i++) await server.ProposeAsync($"p{i}");
        Assert.Equal(0ul, server.Node.Status.LastSnapshotIndex);
        server.Node.SnapshotPolicy = server.Node.SnapshotPolicy with { Threshold = 10 };
        await Until.True(() => server.Node.Status.LastSnapshotIndex > 0);
    }

    [Fact]
    public async Task A_snapshot_that_cannot_be_stored_fails_without_side_effects()
    {
        await using SingleServer server = await SingleServer.StartAsync();
        await server.ProposeAsync("one");
        server.Snapshots.CommitError = "No space left on device";
        Assert.Equal("failed to take snapshot: No space left on device", (await server.Node.SnapshotAsync()).Error);
        Assert.Equal(0ul, server.Node.Status.LastSnapshotIndex);
        server.Snapshots.CommitError = null;
        Assert.NotNull((await server.Node.SnapshotAsync()).Snapshot);
    }

    [Fact]
    public async Task A_restore_replaces_the_state_and_leaves_a_gap_in_the_log()
    {
        await using SingleServer server = await SingleServer.StartAsync();
        await server.ProposeAsync("old");
        Assert.Null(await RestoreAsync(server, 10, "new\nnewer"));
        ProposalResult barrier = await server.Node.BarrierAsync();

        // The snapshot takes 11, the Noop 12, the barrier 13.
        Assert.Equal(13ul, barrier.Index);
        Assert.Equal(["new", "newer"], server.Machine.Applied);
        Assert.Equal(12ul, server.Log.FirstIndex);
        Assert.Equal((11ul, 2ul), (server.Node.Status.LastSnapshotIndex, server.Node.Status.LastSnapshotTerm));
        Assert.Equal(RaftRole.Leader, server.Node.Status.Role);
        Assert.Equal(SingleServer.SingleVoter.Servers, server.Node.Configuration.Configuration.Servers);
        Assert.Equal("LATER", (await server.ProposeAsync("later")).Value);

        SingleServer next = await SingleServer.StartAsync(server.Log.Crash(), server.Snapshots);
        await using (next) Assert.Equal(["new", "newer", "later"], next.Machine.Applied);
    }

    [Fact]
    public async Task Writes_fail_until_a_snapshot_is_restored_and_a_barrier_waits()
    {
        await using SingleServer server = await SingleServer.StartAsync();
        server.Log.HoldSyncs();
        Task<ProposalResult> pending = server.ProposeAsync("pending");
        Task<string?> restore = RestoreAsync(server, 1, "restored");
        Assert.Equal(RaftErrors.SnapshotRestored, (await pending).Error);
        Task<ProposalResult> meanwhile = server.ProposeAsync("meanwhile"), barrier = server.Node.BarrierAsync().AsTask();
        Assert.False(meanwhile.IsCompleted);
        server.Log.ReleaseSyncs();
        Assert.Null(await restore);
        Assert.Equal(RaftErrors.SnapshotRestored, (await meanwhile).Error);
        Assert.Null((await barrier).Error);
        Assert.Null((await server.ProposeAsync("later")).Error);
        Assert.Equal(["restored", "later"], server.Machine.Applied);
    }

    [Fact]
    public async Task Write_that_waits_for_capacity_during_a_restore_fails()
    {
        await using SingleServer server = await SingleServer.StartAsync(configure: static o => o with { MaxPendingProposals = 1 });
        server.Log.HoldSyncs();
        Task<ProposalResult> pending = server.ProposeAsync("pending");
        Task<string?> restore = RestoreAsync(server, 1, "restored");
        await pending;
        Task<ProposalResult> parked = server.ProposeAsync("parked"), waiting = server.ProposeAsync("waiting");
        server.Log.ReleaseSyncs();
        Assert.Null(await restore);
        Assert.All(await Task.WhenAll(parked, waiting), static result => Assert.Equal(RaftErrors.SnapshotRestored, result.Error));
        Assert.Null((await server.ProposeAsync("later")).Error);
        Assert.Equal(["restored", "later"], server.Machine.Applied);
    }

    [Theory]
    [InlineData("!damaged", null)]
    [InlineData("new", RaftErrors.SnapshotRestored)]
    public async Task Write_during_a_failed_restore_fails_only_after_a_rollback(string state, string? error)
    {
        await using SingleServer server = await SingleServer.StartAsync();
        server.Snapshots.CommitError = "No space left on device";
        server.Log.HoldSyncs();
        Task<ProposalResult> pending = server.ProposeAsync("pending");
        Task<string?> restore = RestoreAsync(server, 1, state);
        await pending;
        Task<ProposalResult> meanwhile = server.ProposeAsync("meanwhile");
        server.Log.ReleaseSyncs();
        Assert.NotNull(await restore);
        Assert.Equal(error, (await meanwhile).Error);
    }

    [Fact]
    public async Task A_snapshot_that_the_state_machine_rejects_changes_nothing()
    {
        await using SingleServer server = await SingleServer.StartAsync();
        await server.ProposeAsync("old");
        Assert.Equal("failed to restore snapshot: !damaged", await RestoreAsync(server, 10, "!damaged"));
        Assert.Empty(server.Snapshots.List());
        Assert.Equal(new ProposalResult(4, "MORE", null), await server.ProposeAsync("more"));
        Assert.Equal(["old", "more"], server.Machine.Applied);
    }

    [Fact]
    public async Task A_restore_that_cannot_be_stored_is_rolled_back()
    {
        await using SingleServer server = await SingleServer.StartAsync();
        await server.ProposeAsync("old");
        server.Snapshots.CommitError = "No space left on device";
        Assert.Equal("failed to restore snapshot: No space left on device", await RestoreAsync(server, 10, "new"));
        Assert.Equal(new ProposalResult(4, "MORE", null), await server.ProposeAsync("more"));
        Assert.Equal(["old", "more"], server.Machine.Applied);
    }

    [Theory]
    [InlineData("new")]
    [InlineData("old")]
    public async Task Server_stops_if_a_restore_or_its_rollback_replaces_the_state_partly(string failingState)
    {
        await using SingleServer server = await SingleServer.StartAsync();
        await server.ProposeAsync("old");
        server.Snapshots.CommitError = "No space left on device";
        server.Machine.FailingState = failingState;
        await Assert.ThrowsAsync<InsufficientMemoryException>(() => RestoreAsync(server, 10, "new"));
        Assert.NotNull((await server.ProposeAsync("more")).Error);
        Assert.IsType<InsufficientMemoryException>(await server.Node.Failure);

        SingleServer next = await SingleServer.StartAsync(server.Log.Crash(), server.Snapshots);
        await using (next) Assert.Equal(["old"], next.Machine.Applied);
    }

    [Fact]
    public async Task A_restore_needs_a_leader()
    {
        SingleServer server = await SingleServer.StartAsync();
        await server.DisposeAsync();
        Assert.Equal(RaftErrors.Shutdown, await RestoreAsync(server, 10, "new"));
    }

    private static Task<string?> RestoreAsync(SingleServer server, ulong index, string state)
    {
        SnapshotMeta meta = new("user", index, 1, ClusterConfiguration.Empty, 1, state.Length);
        return server.Node.RestoreAsync(meta, new MemoryStream(Encoding.ASCII.GetBytes(state))).AsTask();
    }

    private static async Task<string> ReadAsync(Stream stream)
    {
        using StreamReader reader = new(stream);
        return await reader.ReadToEndAsync();
    }
}
