using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Core;

/// <summary>A server whose snapshot diverges from the leader's log, after an operator's recovery or a restore that was lost.</summary>
public class EstrangedTests
{
    private static readonly ClusterConfiguration Three = CoreFixture.Cluster("a", "b", "c");

    private static readonly RecoveredState State = CoreFixture.Holding(Three, 1) with
    {
        SnapshotIndex = 50,
        SnapshotTerm = 3,
        HardState = new HardState(3, 0, ""),
        LastIndex = 50,
        FirstIndex = 51,
        Terms = TermSpans.Empty,
    };

    [Theory]
    [InlineData(40, 4)] // an entry of a later term below the end of the snapshot
    [InlineData(50, 2)] // another term at its very end
    [InlineData(50, 4)]
    public void The_previous_entry_reveals_a_diverged_snapshot(ulong prev, ulong prevTerm)
    {
        CoreFixture fixture = new(State);
        Assert.False(fixture.Append(CoreFixture.Entries(5, prev, prevTerm, 0)).Success);
        Assert.False(fixture.Append(CoreFixture.Entries(5, 10, 1, 0, 1)).Success);
        Assert.False(fixture.Append(CoreFixture.Entries(5, 0, 0, 0, 1)).Success);
        Assert.Empty(fixture.Written);
    }

    [Fact]
    public void An_appended_entry_reveals_divergence_and_an_older_leader_snapshot_repairs_it()
    {
        CoreFixture fixture = new(State);
        AppendResponse rejection = fixture.Append(CoreFixture.Entries(5, 30, 2, 0, 2, 5));
        Assert.Equal((false, true, 50ul), (rejection.Success, rejection.NoRetryBackoff, rejection.LastLog));
        InstallSnapshotRequest snapshot = new(5, "b:8300", 20, 2, new ConfigurationPoint(Three, 1));
        fixture.Step((core, now) => core.OnSnapshotRequest(now, snapshot, fixture));
        Assert.NotNull(fixture.Install);
        fixture.Step((core, now) => core.OnSnapshotInstalled(now, fixture.Install!, success: true));
        fixture.CompleteWrites();
        Assert.Equal((20ul, 20ul, 20ul, 2ul),
            (fixture.Core.LastIndex, fixture.Core.CommitIndex, fixture.Core.SnapshotIndex, fixture.Core.SnapshotTerm));
        Assert.True(fixture.Append(CoreFixture.Entries(5, 20, 2, 22, 2, 5)).Success);
        Assert.Equal([21ul, 22ul], fixture.Applied);
    }

    [Fact]
    public void A_leader_whose_log_matches_the_snapshot_is_accepted()
    {
        CoreFixture fixture = new(State);
        Assert.True(fixture.Append(CoreFixture.Entries(5, 40, 2, 0, 2, 3)).Success);
        Assert.True(fixture.Append(CoreFixture.Entries(5, 50, 3, 51, 5)).Success);
        InstallSnapshotRequest snapshot = new(5, "b:8300", 20, 2, new ConfigurationPoint(Three, 1));
        fixture.Step((core, now) => core.OnSnapshotRequest(now, snapshot, fixture));
        Assert.Null(fixture.Install);
        Assert.Equal(new InstallSnapshotResponse(5, Success: true), fixture.Replies[^1]);
    }

    [Fact]
    public void A_leader_without_a_snapshot_takes_one_for_a_peer_that_rejects_all_appends()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("c");
        AppendResponse rejection = new(2, 50, Success: false, NoRetryBackoff: true);
        for (int i = 0; i < 3; i++) fixture.Respond("b", r => r.Heartbeat ? null : rejection);
        Assert.True(fixture.WantsSnapshot);
        fixture.Step((core, _) => core.OnSnapshotTaken(2, 2, core.Latest, 1));
        fixture.Elapse(TimeSpan.FromMilliseconds(20));
        Assert.Contains(fixture.Sent, s => s.Peer == "b" && s.Request is InstallSnapshotRequest { LastLogIndex: 2 });
    }
}
