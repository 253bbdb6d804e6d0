using System.Net;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;

namespace Consul.Fast.Daemon.Tests.Pools;

public sealed class JoinRuleTests
{
    private const string Blue = "11111111-1111-1111-0000-000000000000", Recovered = "11111111-1111-1111-0001-999999999999";
    private const string Green = "22222222-2222-2222-0000-000000000000";

    private static readonly IPEndPoint s_address = IPEndPoint.Parse("10.0.0.1:8301");

    /// <summary>The decisions are for the kinds Own, SameHosts, NoServer, Unidentified and Other. Null stands for both values.</summary>
    [Theory]
    [InlineData("Snapshot", true, null, null, "Join Join Join Join Skip")]
    [InlineData("Snapshot", false, null, null, "Join Skip Skip Skip Skip")]
    [InlineData("LastServers", null, null, null, "Join Skip Skip Skip Skip")]
    [InlineData("List", true, false, false, "Join Join Join Join Move")]
    [InlineData("List", true, false, true, "Join Join Join Join Skip")]
    [InlineData("List", true, true, false, "Join Join Move Move Move")]
    [InlineData("List", true, true, true, "Join Join Skip Move Move")]
    [InlineData("List", false, false, null, "Join Join Join Join Skip")]
    [InlineData("List", false, true, null, "Join Join Skip Skip Skip")]
    public void Every_situation_has_its_decision(string source, bool? isStarting, bool? hasChangedList, bool? responds, string expected)
    {
        IEnumerable<JoinSituation> situations =
            from starting in Expand(isStarting)
            from changed in Expand(hasChangedList)
            from responding in Expand(responds)
            select new JoinSituation(Enum.Parse<JoinSource>(source), starting, changed, responding);
        Assert.All(
            situations,
            situation => Assert.Equal(expected, string.Join(' ', Enum.GetValues<PoolKind>().Select(pool => JoinRule.Decide(pool, situation)))));

        static bool[] Expand(bool? value) => value is { } one ? [one] : [false, true];
    }

    [Theory]
    [InlineData(Blue, "new", Blue, "Own")]
    [InlineData(Blue, "new", Recovered, "Own")]
    [InlineData("", "known", "", "Own")]
    [InlineData("", "known", Green, "Own")]
    [InlineData(Blue, "known", Green, "SameHosts")]
    [InlineData(Blue, "known", "", "SameHosts")]
    [InlineData(Blue, "met", "", "SameHosts")]
    [InlineData(Blue, "new", "", "Unidentified")]
    [InlineData("", "new", Green, "Unidentified")]
    [InlineData(Blue, "new", Green, "Other")]
    [InlineData(Blue, "moved", Green, "Other")]
    public void Pool_is_classified_by_its_live_servers(string remembered, string name, string announced, string expected)
    {
        Member server = TestMembers.ServerMember(name, ("cluster", announced));
        Member[] others = [TestMembers.ClientMember("client"), TestMembers.ServerMember("dead", ("cluster", Blue)) with { Status = MemberStatus.Failed }];
        Assert.Equal(expected, $"{Remember(remembered).Classify([.. others, server])}");
        Assert.Equal(PoolKind.NoServer, Remember(remembered).Classify(others));
    }

    [Fact]
    public void Server_responds_only_if_it_has_sent_the_listing()
    {
        Member[] pool = [TestMembers.ServerMember("known", ("cluster", Blue)), TestMembers.ClientMember("client") with { Port = 1 }];
        Assert.True(Remember(Blue).IsFromOwnServer(new PoolListing(s_address, pool)));
        Assert.False(Remember(Blue).IsFromOwnServer(new PoolListing(new IPEndPoint(s_address.Address, 1), pool)));
    }

    private static RememberedCluster Remember(string id) => new(
        id,
        new Dictionary<string, IPEndPoint> { ["known"] = s_address, ["client"] = s_address, ["moved"] = IPEndPoint.Parse("10.0.0.2:8301") },
        [TestMembers.ServerMember("met")]);
}
