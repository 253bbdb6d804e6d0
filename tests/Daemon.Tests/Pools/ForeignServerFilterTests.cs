using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using static Consul.Fast.Daemon.Tests.Pools.TestMembers;

namespace Consul.Fast.Daemon.Tests.Pools;

/// <summary>Checks that the agent ignores servers of other clusters.</summary>
public sealed class ForeignServerFilterTests
{
    private const string Ours = "11111111-0000-0000-0000-000000000000";
    private const string Theirs = "22222222-0000-0000-0000-000000000000";

    private readonly LogLines _log = new();
    private readonly ClusterIdentity _own;
    private readonly ForeignServerFilter _border;
    private MemberList _pool = [];

    public ForeignServerFilterTests()
    {
        _own = new ClusterIdentity(null, _log);
        _border = new ForeignServerFilter(_own, () => _pool, _log);
    }

    [Fact]
    public void Merge_with_another_cluster_is_rejected_with_both_ids()
    {
        _own.Learn(Ours);
        Assert.Equal(
            $"Member 's2' part of wrong cluster '{Theirs}' (expected '{Ours}')",
            _border.ValidateMerge([ClientMember("c1"), Create("s1", Ours), Create("s2", Theirs)]));
        Assert.Null(_border.ValidateMerge([ClientMember("c1"), Create("s1", Ours), ServerMember("new"), ServerMember("consul")]));
    }

    [Fact]
    public void Failed_servers_of_another_cluster_do_not_block_a_merge()
    {
        _own.Learn(Ours);
        Assert.Null(_border.ValidateMerge([Create("s1", Theirs) with { Status = MemberStatus.Failed }]));
    }

    [Fact]
    public void Agent_without_a_raft_log_follows_the_cluster_of_its_known_servers()
    {
        Assert.Null(_border.ValidateMerge([Create("s1", Theirs)]));
        _pool = [ClientMember("me"), Create("s1", Ours)];
        Assert.NotNull(_border.ValidateMerge([Create("x1", Theirs)]));
        // The choice stands even when foreign servers join whose names sort first.
        _pool = [ClientMember("me"), Create("a1", Theirs), Create("s1", Ours)];
        Assert.Equal(["me", "s1"], _border.Members.Select(static member => member.Name));
        // The cluster was bootstrapped again, and no server of the old cluster is alive.
        _pool = [ClientMember("me"), Create("s1", Ours) with { Status = MemberStatus.Failed }, Create("s2", Theirs)];
        Assert.Equal(["me", "s2"], _border.Members.Select(static member => member.Name));
    }

    [Fact]
    public void Member_list_is_not_copied_without_foreign_servers()
    {
        _own.Learn(Ours);
        _pool = [ClientMember("me"), Create("s1", Ours), ServerMember("s2")];
        Assert.Same(_pool, _border.Members);
        Assert.Same(_border.Members, _border.Members);
    }

    [Fact]
    public void Server_replaced_by_a_foreign_server_is_reaped()
    {
        _own.Learn(Ours);
        Assert.Equal(["Join s1"], Notify(MemberEventKind.Join, Create("s1", Ours)));
        Assert.Equal(["Reap s1"], Notify(MemberEventKind.Update, Create("s1", Theirs)));
        Assert.Equal([], Notify(MemberEventKind.Update, Create("s1", Theirs)));
        Assert.Equal([], Notify(MemberEventKind.Join, Create("s9", Theirs)));
        Assert.Equal(
            [
                $"Error: ignoring a server from another cluster in the gossip pool: server=s1 cluster={Theirs} expected={Ours}",
                $"Error: ignoring a server from another cluster in the gossip pool: server=s9 cluster={Theirs} expected={Ours}",
            ],
            _log.Lines);
        // A wiped server counts as a new server. Client events pass through unchanged.
        Assert.Equal(["Join s1"], Notify(MemberEventKind.Update, ServerMember("s1")));
        Assert.Equal(["Failed c1"], Notify(MemberEventKind.Failed, ClientMember("c1")));
        Assert.Equal([], Notify(MemberEventKind.Reap, Create("s9", Theirs)));
    }

    [Fact]
    public void Agent_that_switches_clusters_gets_events_for_all_affected_servers()
    {
        Assert.Equal(["Join s1"], Notify(MemberEventKind.Join, Create("s1", Theirs)));
        Assert.Equal([], Notify(MemberEventKind.Join, Create("s2", Ours)));
        _own.Learn(Ours);
        Assert.Equal(["Reap s1", "Join s2", "Update me"], Notify(MemberEventKind.Update, Create("me", Ours)));
    }

    [Fact]
    public void Client_leaves_abandoned_servers_for_the_recovered_cluster_and_never_returns()
    {
        string recovered = ClusterId.CreateSuccessor(Ours);
        Assert.Equal(["Join s1"], Notify(MemberEventKind.Join, Create("s1", Ours)));
        Assert.Null(_border.ValidateMerge([Create("s3", recovered)]));
        Assert.Equal(["Reap s1", "Join s3"], Notify(MemberEventKind.Join, Create("s3", recovered)));
        Assert.Equal(["Failed s3"], Notify(MemberEventKind.Failed, Create("s3", recovered) with { Status = MemberStatus.Failed }));
        _pool = [];
        Assert.Equal([], Notify(MemberEventKind.Join, Create("s2", Ours)));
        Assert.Empty(_border.Members);
    }

    [Fact]
    public void Two_recoveries_of_one_cluster_do_not_merge()
    {
        _own.Learn(ClusterId.CreateSuccessor(Ours));
        Assert.Null(_border.ValidateMerge([Create("s1", Ours)]));
        Assert.NotNull(_border.ValidateMerge([Create("s2", ClusterId.CreateSuccessor(Ours))]));
    }

    [Fact]
    public void WAN_pool_hides_only_abandoned_servers()
    {
        _own.Learn(Ours);
        _pool = [Create("me.dc1", Ours), Create("s1.dc2", Theirs), Create(
            "s3.dc2", ClusterId.CreateSuccessor(Theirs)), ServerMember("consul.dc3")];
        var wan = new ForeignServerFilter(_own, () => _pool, _log, isWan: true);
        Assert.Equal(["consul.dc3", "me.dc1", "s3.dc2"], wan.Members.Select(static member => member.Name));
    }

    private static Member Create(string name, string cluster) => ServerMember(name, (ServerTags.ClusterTag, cluster));

    /// <summary>Updates the pool and returns the events that the filter passes on to the agent.</summary>
    private string[] Notify(MemberEventKind kind, Member member)
    {
        _pool = [.. _pool.Where(known => known.Name != member.Name), member];
        return [.. _border.Pass(new MemberEvent(kind, member)).Select(
            static memberEvent => $"{memberEvent.Kind} {memberEvent.Member.Name}")];
    }
}
