using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Core;

/// <summary>An operator recovers a surviving server after a majority of the servers is lost.</summary>
public class ForceNewClusterTests
{
    private static readonly ClusterConfiguration s_three = CoreFixture.Cluster("a", "b", "c");

    [Fact]
    public void The_survivor_becomes_sole_leader_and_commits_its_whole_log()
    {
        CoreFixture fixture = new(CoreFixture.Holding(s_three, 1, 2, 2));
        Assert.Empty(fixture.Applied);
        Assert.Null(Try(fixture));
        fixture.CompleteWrites();
        fixture.CompleteWrites();
        Assert.Equal(RaftRole.Leader, fixture.Core.Role);
        Assert.Equal(["a"], fixture.Core.Committed.Configuration.Servers.Select(static server => server.Id));
        // The old entries, the new configuration and the leader's first entry.
        Assert.Equal([1ul, 2, 3, 4, 5], fixture.Applied);
        Assert.True(fixture.Written[0].Term > 2, "an entry of a lost server could have the same index and term");
        Assert.True(fixture.Core.IsSoleVoter);
    }

    [Fact]
    public void A_survivor_that_rejoins_is_sent_the_missing_entries()
    {
        CoreFixture fixture = new(CoreFixture.Holding(s_three, 1, 2, 2));
        Assert.Null(Try(fixture));
        fixture.CompleteWrites();
        fixture.CompleteWrites();
        ConfigurationChange change = new(ConfigurationChangeKind.AddNonVoter, "b", CoreFixture.Address("b"));
        fixture.Step((core, now) => Assert.Equal(ChangeOutcome.Appended, core.ChangeConfiguration(now, change, out _, out _)));
        fixture.CompleteWrites();
        Assert.Contains(fixture.Sent, static sent => sent.Peer == "b" && sent.Request is AppendRequest { Heartbeat: false });
        Assert.Equal(6ul, fixture.Core.CommitIndex);
    }

    [Fact]
    public void Recovery_is_rejected_if_there_is_a_leader_or_no_state()
    {
        Assert.Equal(RaftErrors.HasLeader, Try(CoreFixture.Leader()));
        CoreFixture follower = new(CoreFixture.Holding(s_three, 1));
        follower.Append(CoreFixture.Heartbeat(2));
        Assert.Equal(RaftErrors.HasLeader, Try(follower));
        Assert.NotNull(Try(new CoreFixture()));
        Assert.Equal(RaftRole.Follower, follower.Core.Role);
    }

    [Fact]
    public void Recovery_is_rejected_during_a_snapshot_install()
    {
        CoreFixture fixture = new(CoreFixture.Holding(s_three, 1));
        InstallSnapshotRequest snapshot = new(2, CoreFixture.Address("b"), 20, 2, new ConfigurationPoint(s_three, 1));
        fixture.Step((core, now) => core.OnSnapshotRequest(now, snapshot, fixture));
        fixture.Elapse(TimeSpan.FromSeconds(5));
        Assert.Equal("a snapshot is being restored", Try(fixture));
    }

    private static string? Try(CoreFixture fixture)
    {
        string? rejection = "";
        fixture.Step((core, now) => rejection = core.ForceNewCluster(now));
        return rejection;
    }
}
