using System.Text;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Replication.Core;

namespace Consul.Fast.Daemon.Tests.Server.Replication;

/// <summary>
/// A rule is written as <c>SOURCE:PREFIX DESTINATION:PREFIX EXCLUDE...</c>. The exclude <c>?</c> marks a rule of an earlier release.
/// </summary>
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
    [InlineData("a:g/ b:h/", "b:h/ a:g/ ?")]
    public void Every_rule_of_a_cycle_finds_it(params string[] rules) =>
        Assert.All(Find(rules), static cycle => Assert.True(cycle?.IsCertain));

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

    [Fact]
    public void Cycle_that_an_unreported_exclude_could_break_is_uncertain() =>
        Assert.False(Find(["b:g/b/ a:g/b/", "a:g/ b:g/ ?"])[0]?.IsCertain);

    [Theory]
    [InlineData("g/x/x/x/x/x/x/x/x/k", "g/x/x/x/x/x/x/x/k")]
    [InlineData("a/b/a/b/a/b/a/b/a/b/a/b/a/b/a/b/", "a/b/a/b/a/b/a/b/a/b/a/b/a/b/")]
    [InlineData("g/x/x/x/x/x/x/x/x", null)]
    [InlineData("a/b/c/d/e/f/g/h/i/j", null)]
    [InlineData("", null)]
    public void Repeated_folders_are_recognized(string key, string? shorter) => Assert.Equal(
        shorter, KvCycles.RemoveRepetition(Encoding.UTF8.GetBytes(key)) is { } found ? Encoding.UTF8.GetString(found) : null);

    private static KvCycle?[] Find(string[] rules)
    {
        KvReplicationLink[] links = [.. rules.Select(static rule => rule.Split(' ', ':')).Select(static parts => new KvReplicationLink
        {
            SourceDatacenter = parts[0],
            Prefix = parts[1],
            Datacenter = parts[2],
            DestinationPrefix = parts[3],
            Excludes = [.. parts[4..].Where(static exclude => exclude != "?")],
            MayExclude = parts[^1] == "?",
        })];
        return [.. links.Select(link => KvCycles.Find(link, links))];
    }
}
