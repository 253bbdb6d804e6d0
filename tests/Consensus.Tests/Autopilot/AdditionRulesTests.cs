using Consul.Fast.Consensus.Autopilot;

namespace Consul.Fast.Consensus.Tests.Autopilot;

public sealed class AdditionRulesTests
{
    private const string New = "10.0.0.200:8300";

    [Theory]
    [InlineData("a! b+", "b")]
    [InlineData("a! b-", "b")]
    [InlineData("a!", "a")]
    public void Existing_server_changes_nothing(string servers, string id) =>
        Assert.Equal(AdditionPlan.Nothing, AdditionRules.Decide(Cluster.Configuration(servers), id, Cluster.Address(id)));

    [Fact]
    public void New_server_is_added_as_a_non_voter() =>
        Assert.Equal(Change(ConfigurationChangeKind.AddNonVoter, "c", New), AdditionRules.Decide(Cluster.Configuration("a! b+"), "c", New).Change);

    [Theory]
    [InlineData("a! b+", ConfigurationChangeKind.AddVoter)]
    [InlineData("a! b~", ConfigurationChangeKind.AddVoter)]
    [InlineData("a! b-", ConfigurationChangeKind.AddNonVoter)]
    public void Changed_address_is_updated_in_place(string servers, ConfigurationChangeKind kind)
    {
        AdditionPlan plan = AdditionRules.Decide(Cluster.Configuration(servers), "b", New);
        Assert.Equal(Change(kind, "b", New), plan.Change);
        Assert.Empty(plan.Removals);
    }

    /// <summary>A new server has the address of existing servers: they are removed first, voters before non-voters.</summary>
    [Theory]
    [InlineData("a! b+ c+", "c", "c")]
    [InlineData("a! b-", "b", "b")]
    [InlineData("a! b~", "b", "b")]
    [InlineData("a! b+ c+ d+ e+", "de", "d e")]
    [InlineData("a! b- c+ d+", "bc", "c b")]
    [InlineData("a! b+ c+ d+ e+", "cde", null)]
    [InlineData("a! b+ c+ d+", "cd", null)]
    [InlineData("a! b+", "b", null)]
    [InlineData("a!", "a", null)]
    public void Servers_with_the_same_address_are_removed_first_if_a_quorum_remains(string servers, string at, string? removals)
    {
        ClusterConfiguration configuration = new([.. Cluster.Configuration(servers).Servers
            .Select(s => at.Contains(s.Id, StringComparison.Ordinal) ? s with { Address = New } : s)]);
        AdditionPlan plan = AdditionRules.Decide(configuration, "x", New);
        if (removals is null)
        {
            Assert.Equal(
                "Preventing server addition that would require removal of too many servers and cause cluster instability", plan.Error);
            Assert.Null(plan.Change);
        }
        else
        {
            Assert.Null(plan.Error);
            Assert.Equal(Change(ConfigurationChangeKind.AddNonVoter, "x", New), plan.Change);
        }

        Assert.Equal(removals ?? "", string.Join(' ', plan.Removals));
    }

    [Fact]
    public void Voter_that_takes_over_an_address_stays_a_voter_and_replaces_the_other()
    {
        AdditionPlan plan = AdditionRules.Decide(Cluster.Configuration("a! b+ c+"), "b", Cluster.Address("c"));
        Assert.Equal(Change(ConfigurationChangeKind.AddVoter, "b", Cluster.Address("c")), plan.Change);
        Assert.Equal(["c"], plan.Removals);
    }

    /// <param name="moves">The old address that each of a, b and c has taken over; <c>x</c> is free, and <c>-</c> is a dead server.</param>
    [Theory]
    [InlineData("bcx", "c b")]
    [InlineData("bxc", "b")]
    [InlineData("bc-", "b")]
    [InlineData("xab", "")]
    [InlineData("bac", "")]
    [InlineData("bca", "")]
    [InlineData("bcb", "")]
    [InlineData("bbc", "")]
    public void Live_holders_of_an_address_move_first(string moves, string expected)
    {
        IReadOnlyList<RaftServer> earlier = AdditionRules.FindEarlierMoves(Cluster.Configuration("a! b+ c+"), "a", Find("a")!, Find);
        Assert.Equal(expected, string.Join(' ', earlier.Select(static server => server.Id)));
        Assert.All(earlier, server => Assert.Equal(Find(server.Id), server.Address));

        string? Find(string id) => moves[id[0] - 'a'] is var old and not '-' ? Cluster.Address($"{old}") : null;
    }

    private static ConfigurationChange Change(ConfigurationChangeKind kind, string id, string address) => new(kind, id, address);
}
