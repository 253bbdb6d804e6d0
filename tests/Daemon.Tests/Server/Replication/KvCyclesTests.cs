using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Replication.Core;

namespace Consul.Fast.Daemon.Tests.Server.Replication;

/// <summary>A rule is written as <c>SOURCE:PREFIX DESTINATION:PREFIX EXCLUDE...</c>.</summary>
public sealed class KvCyclesTests
{
    [Theory]
    [InlineData("a:g/ b:g/", "b:g/ a:g/")]
    [InlineData("a:g/ a:g/x/")]
    [InlineData("a:g/ b:h/", "b:h/ c:i/", "c:i/ a:g/")]
    [InlineData("a:g/ b:g/x/", "b:g/ a:g/")]
    [InlineData("a:g/x/ b:g/", "b:g/ a:g/")]
    [InlineData("a:g/ b:g/", "b:g/deep/ a:g/deep/")]
    [InlineData("a:g/ b:g/ g/b/", "b:g/ a:g/ g/a/")]
    [InlineData("a:g/ b:g/", "b:g/x/ a:g/y/", "b:g/y/ a:g/x/")]
    [InlineData("a:g/ b:h/", "b:h/ a:g/")]
    public void Every_rule_of_a_cycle_finds_it(params string[] rules) => Assert.All(Find(rules), Assert.NotNull);

    [Theory]
    [InlineData("a:g/ b:g/", "b:g/ c:g/", "c:g/ d:g/")]
    [InlineData("a:a/ b:a/", "b:b/ a:b/")]
    [InlineData("a:g/ b:g/", "b:g/ a:back/")]
    [InlineData("a:app/ b:app/", "b:apple/ a:apple/")]
    [InlineData("a:g/ b:g/ g/b/", "b:g/b/ a:g/b/")]
    [InlineData("a:g/ b:h/ g/back/", "b:h/ a:g/back/")]
    [InlineData("a:g/ b:g/", "b:g/x/ a:g/y/")]
    [InlineData("a:g/ b:g/", "a:g/ c:g/", "b:g/ d:b/", "c:g/ d:c/")]
    public void Chains_and_disjoint_or_excluded_prefixes_are_no_cycle(params string[] rules) => Assert.All(Find(rules), Assert.Null);

    [Fact]
    public void Rule_downstream_of_a_cycle_is_not_part_of_it() => Assert.Null(Find(["a:g/ c:g/", "a:g/ b:g/", "b:g/ a:g/"])[0]);

    private static KvCycle?[] Find(string[] rules)
    {
        KvReplicationLink[] links = [.. rules.Select(static rule => rule.Split(' ', ':')).Select(static parts => new KvReplicationLink
        {
            SourceDatacenter = parts[0],
            Prefix = parts[1],
            Datacenter = parts[2],
            DestinationPrefix = parts[3],
            Excludes = parts[4..],
        })];
        return [.. links.Select(link => KvCycles.Find(link, links))];
    }
}
