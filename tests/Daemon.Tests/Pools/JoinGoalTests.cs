using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Tests.Pools;

public sealed class JoinGoalTests
{
    private readonly FakePool _pool = new();

    [Theory]
    [InlineData(MemberStatus.Alive, null)]
    [InlineData(MemberStatus.Failed, "no server is alive")]
    [InlineData(MemberStatus.Left, "no server is alive")]
    public void Client_needs_a_live_server(MemberStatus status, string? reason)
    {
        _pool.Members = [TestMembers.ClientMember("other"), TestMembers.ServerMember("server") with { Status = status }];
        Assert.Equal(reason, CreateGoal("server = false", hasLeader: false).CheckLan());
    }

    [Theory]
    [InlineData(MemberStatus.Left, true, "no other agent is alive")]
    [InlineData(MemberStatus.Alive, false, "there is no leader")]
    [InlineData(MemberStatus.Alive, true, null)]
    public void Server_needs_another_agent_and_a_leader(MemberStatus other, bool hasLeader, string? reason)
    {
        _pool.Members = [_pool.Local, TestMembers.ServerMember("other") with { Status = other }];
        Assert.Equal(reason, CreateGoal("server = true", hasLeader).CheckLan());
    }

    [Theory]
    [InlineData("dc2", MemberStatus.Alive, "no server of another datacenter is alive")]
    [InlineData("dc1", MemberStatus.Left, "no server of another datacenter is alive")]
    [InlineData("dc3", MemberStatus.Alive, "no server of the primary datacenter is alive")]
    [InlineData("dc1", MemberStatus.Alive, null)]
    public void Secondary_datacenter_needs_the_primary(string datacenter, MemberStatus status, string? reason)
    {
        _pool.Members = [TestMembers.ServerMember($"other.{datacenter}", ("dc", datacenter)) with { Status = status }];
        Assert.Equal(reason, CreateGoal("datacenter = \"dc2\" primary_datacenter = \"dc1\"", hasLeader: true).CheckWan());
    }

    private JoinGoal CreateGoal(string settings, bool hasLeader) => new(ConfigSetup.Server(settings).Config, _pool, _pool, () => hasLeader);
}
