using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;
using Microsoft.Extensions.Logging.Abstractions;
using static Consul.Fast.Daemon.Tests.Pools.TestMembers;

namespace Consul.Fast.Daemon.Tests.Pools;

public sealed class AdmissionTests
{
    private static readonly LanAdmission s_lan = new(
        "me", "me-id", "dc1", new ForeignServerFilter(new ClusterIdentity(null, NullLogger.Instance), static () => [], NullLogger.Instance));

    [Fact]
    public void Agents_of_the_datacenter_are_admitted_to_its_pool()
    {
        Member[] members =
        [
            ClientMember("me"), ServerMember("s1"), ClientMember("c1"), ClientMember("c2", ("role", "something")),
            ClientMember("c3", ("id", "")),
        ];
        Assert.Null(s_lan.ValidateMerge(members));
        Assert.True(s_lan.AdmitsMerge(members));
        Assert.All(members, member => Assert.True(s_lan.Admits(member)));
    }

    [Fact]
    public void Member_with_the_local_node_id_and_another_name_is_rejected() => Assert.Equal(
        "Member 'c1' has conflicting node ID 'me-id' with this agent's ID", s_lan.ValidateMerge([ClientMember("c1", ("id", "me-id"))]));

    [Fact]
    public void Pool_that_contains_a_clone_can_be_joined() =>
        Assert.Null(s_lan.ValidateMerge([ClientMember("c1", ("id", "x")), ClientMember("c2", ("id", "x"))]));

    [Theory]
    [InlineData("clone", "Member 'c2' has conflicting node ID 'x' with member 'c1'")]
    [InlineData("renamed", null)]
    [InlineData("original failed", null)]
    [InlineData("old version", null)]
    public void Joining_agent_with_the_node_id_of_a_live_member_is_rejected(string kind, string? error)
    {
        Member original = ClientMember("c1", ("id", "x")) with { Status = kind == "original failed" ? MemberStatus.Failed : MemberStatus.Alive };
        Member joining = ClientMember("c2", ("id", "x"), ("build", kind == "old version" ? "0.8.4" : "1.10.0"));
        joining = joining with { Address = original.Address, Port = kind == "renamed" ? original.Port : 1 };
        var border = new ForeignServerFilter(new ClusterIdentity(null, NullLogger.Instance), () => [original], NullLogger.Instance);
        Assert.Equal(error, new LanAdmission("me", "me-id", "dc1", border).ValidateMerge([joining]));
    }

    [Fact]
    public void Members_that_left_are_ignored() => Assert.Null(s_lan.ValidateMerge(
    [
        ClientMember("c1", ("id", "me-id")) with { Status = MemberStatus.Left },
        ClientMember("c2", ("dc", "dc2")) with { Status = MemberStatus.Left },
    ]));

    [Theory]
    [InlineData("node", "part of wrong datacenter 'dc2'")]
    [InlineData("consul", "part of wrong datacenter 'dc2'")]
    [InlineData("other", null)]
    public void Agent_of_another_datacenter_is_rejected(string role, string? error)
    {
        Member member = ServerMember("x", ("dc", "dc2"), ("role", role));
        Assert.Equal(error is null ? null : $"Member 'x' {error}", s_lan.ValidateMerge([member]));
        Assert.Equal(error is null, s_lan.Admits(member));
    }

    [Fact]
    public void Agent_in_a_segment_is_rejected() => Assert.Equal(
        "Member 'x' part of wrong segment 'alpha' (expected '')", s_lan.ValidateMerge([ClientMember("x", ("segment", "alpha"))]));

    [Fact]
    public void Only_servers_are_admitted_to_the_wan_pool()
    {
        var wan = new WanAdmission();
        Assert.Null(wan.ValidateMerge([ServerMember("s1.dc1"), ServerMember("s2.dc2", ("dc", "dc2"))]));
        Assert.Equal("Member 'c1' is not a server", wan.ValidateMerge([ServerMember("s1.dc1"), ClientMember("c1")]));
        Assert.False(wan.Admits(ClientMember("c1")));
    }
}
