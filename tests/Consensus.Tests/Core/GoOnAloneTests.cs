using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Core;

/// <summary>An operator recovers a surviving server after a majority of the servers is lost.</summary>
public class GoOnAloneTests
{
    private static readonly ClusterConfiguration s_three = CoreBed.Cluster("a", "b", "c");

    [Fact]
    public void The_survivor_becomes_sole_leader_and_commits_its_whole_log()
    {
        CoreBed bed = new(CoreBed.Holding(s_three, 1, 2, 2));
        Assert.Empty(bed.Applied);
        Assert.Null(Try(bed));
        bed.CompleteWrites();
        bed.CompleteWrites();
        Assert.Equal(RaftRole.Leader, bed.Core.Role);
        Assert.Equal(["a"], bed.Core.Committed.Configuration.Servers.Select(static server => server.Id));
        // The old entries, the new configuration and the leader's first entry.
        Assert.Equal([1ul, 2, 3, 4, 5], bed.Applied);
        Assert.True(bed.Written[0].Term > 2, "an entry of a lost server could have the same index and term");
        Assert.True(bed.Core.IsSoleVoter);
    }

    [Fact]
    public void A_survivor_that_rejoins_is_sent_the_missing_entries()
    {
        CoreBed bed = new(CoreBed.Holding(s_three, 1, 2, 2));
        Assert.Null(Try(bed));
        bed.CompleteWrites();
        bed.CompleteWrites();
        ConfigurationChange change = new(ConfigurationChangeKind.AddNonVoter, "b", CoreBed.Address("b"));
        bed.Step((core, now) => Assert.Equal(ChangeOutcome.Appended, core.ChangeConfiguration(now, change, out _, out _)));
        bed.CompleteWrites();
        Assert.Contains(bed.Sent, static sent => sent.Peer == "b" && sent.Request is AppendRequest { Heartbeat: false });
        Assert.Equal(6ul, bed.Core.CommitIndex);
    }

    [Fact]
    public void Recovery_is_rejected_if_there_is_a_leader_or_no_state()
    {
        Assert.Equal(RaftErrors.HasLeader, Try(CoreBed.Leader()));
        CoreBed follower = new(CoreBed.Holding(s_three, 1));
        follower.Append(CoreBed.Heartbeat(2));
        Assert.Equal(RaftErrors.HasLeader, Try(follower));
        Assert.NotNull(Try(new CoreBed()));
        Assert.Equal(RaftRole.Follower, follower.Core.Role);
    }

    [Fact]
    public void Recovery_is_rejected_during_a_snapshot_install()
    {
        CoreBed bed = new(CoreBed.Holding(s_three, 1));
        InstallSnapshotRequest snapshot = new(2, CoreBed.Address("b"), 20, 2, new ConfigurationPoint(s_three, 1));
        bed.Step((core, now) => core.OnSnapshotRequest(now, snapshot, bed));
        bed.Elapse(TimeSpan.FromSeconds(5));
        Assert.Equal("a snapshot is being restored", Try(bed));
    }

    private static string? Try(CoreBed bed)
    {
        string? refusal = "";
        bed.Step((core, now) => refusal = core.GoOnAlone(now));
        return refusal;
    }
}
