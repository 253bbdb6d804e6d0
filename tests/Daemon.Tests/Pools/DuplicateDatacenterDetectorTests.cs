using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Tests.Pools;

/// <summary>Tests detection of servers from another cluster that uses this datacenter's name.</summary>
public sealed class DuplicateDatacenterDetectorTests
{
    private readonly DuplicateDatacenterDetector _namesakes = new("dc1");
    private readonly Member[] _lan = [TestMembers.ServerMember("s1"), TestMembers.ServerMember("s2") with { Status = MemberStatus.Failed }];
    private readonly Member _stranger = TestMembers.ServerMember("x1.dc1");

    [Fact]
    public void Foreign_server_is_reported_once_after_a_few_minutes()
    {
        Member[] wan =
        [
            TestMembers.ServerMember("s1.dc1"), TestMembers.ServerMember("s2.dc1"), TestMembers.ServerMember("y1.dc2", ("dc", "dc2")), _stranger,
        ];
        Assert.Empty(Find(wan, minute: 0));
        Assert.Empty(Find(wan, minute: 2));
        Assert.Equal(["x1"], Find(wan, minute: 3));
        Assert.Empty(Find(wan, minute: 4));
        Assert.Empty(Find(wan[..3], minute: 5));
        Assert.Empty(Find(wan, minute: 6));
        Assert.Equal(["x1"], Find(wan, minute: 9));
    }

    [Fact]
    public void Server_that_joins_late_or_has_failed_is_not_reported()
    {
        Assert.Empty(Find([_stranger], minute: 0));
        Assert.Empty(_namesakes.Find([.. _lan, TestMembers.ServerMember("x1")], [_stranger], TimeSpan.FromMinutes(3)));
        Assert.Empty(Find([_stranger with { Status = MemberStatus.Failed }], minute: 9));
    }

    private string[] Find(Member[] wan, int minute) =>
        [.. _namesakes.Find(_lan, wan, TimeSpan.FromMinutes(minute)).Select(static server => server.ShortName)];
}
