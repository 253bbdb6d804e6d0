using static Consul.Fast.Daemon.Tests.Cli.DoctorStubs;

namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class DoctorWipedVoterTests
{
    private const string Former =
        """{"ID":"former","Address":"10.0.0.2:8300","Status":"none","InRaft":true,"Voter":true,"Error":"it belongs to s2"}""";

    [Fact]
    public async Task Election_that_waits_for_an_absent_server_names_it_and_the_recovery()
    {
        using StubAgent agent = CreateAgent(
            """{"ID":"a","Node":"s1","Status":"alive","InRaft":true,"Voter":true,"Answers":true,"Report":{"LastIndex":9}}""",
            """{"ID":"b","Node":"s2","Status":"alive","InRaft":true,"Voter":true,"Answers":true,"Unproven":true,"Report":{}}""",
            """{"ID":"c","Node":"s3","Status":"failed","InRaft":true,"Voter":true,"Answers":false,"Error":"refused"}""");

        CliRun run = await agent.Run("doctor", "-only=quorum");

        Assert.Equal(2, run.Exit);
        Assert.Matches(
            @"CRITICAL +quorum: quorum lost, writes are unavailable: s2 started without data, so only s3 may have the latest writes\. "
            + @"Start the missing servers\..*\n +\$ consul-fast operator raft recover\n",
            run.Out);
        Assert.DoesNotContain("remove-peer", run.Out, StringComparison.Ordinal);
    }

    /// <summary>Restarting another server now would block the election.</summary>
    [Fact]
    public async Task Voter_that_has_not_caught_up_is_a_warning()
    {
        string wiped = Voter("s2").Replace("\"Answers\"", "\"Unproven\":true,\"Answers\"", StringComparison.Ordinal);
        using StubAgent agent = CreateAgent(Voter("s1"), wiped, Voter("s3"));

        CliRun run = await agent.Run("doctor", "-only=quorum");

        Assert.Equal(2, run.Exit);
        Assert.Matches("WARNING +quorum: s2 started without data, and has not caught up yet", run.Out);
    }

    [Fact]
    public async Task Empty_server_with_a_new_ID_counts_for_the_voter_at_its_address()
    {
        using StubAgent agent = CreateAgent(
            """{"ID":"a","Node":"s1","Status":"alive","InRaft":true,"Voter":true,"Answers":true,"Report":{"LastIndex":9}}""",
            Former,
            """{"ID":"b","Node":"s2","Address":"10.0.0.2:8300","Status":"alive","Answers":true,"Unproven":true,"Report":{}}""",
            """{"ID":"c","Address":"10.0.0.3:8300","Status":"none","InRaft":true,"Voter":true,"Error":"refused"}""");

        CliRun run = await agent.Run("doctor", "-only=quorum");

        Assert.Contains("s2 started without data, so only 10.0.0.3:8300 (c) may have the latest writes", run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("former", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task Leader_whose_quorum_needs_a_server_with_a_new_ID_needs_another_server(string isUnproven)
    {
        using StubAgent agent = CreateAgent(Voter("s1"), Former, Replacement(isUnproven));

        CliRun run = await agent.Run("doctor", "-only=quorum");

        Assert.Equal(2, run.Exit);
        Assert.Matches(@"CRITICAL +quorum: the quorum depends on s2, .*; one more failure stops writes\. Add a server", run.Out);
        Assert.DoesNotMatch("quorum lost|recover|remove-peer|Start it|retries", run.Out);
    }

    [Fact]
    public async Task Quorum_is_lost_if_the_server_with_a_new_ID_does_not_complete_it()
    {
        string[] failed = [.. "cd".Select(static id => $$"""{"ID":"{{id}}","Status":"failed","InRaft":true,"Voter":true,"Error":"refused"}""")];
        using StubAgent agent = CreateAgent([Voter("s1"), Former, Replacement("false"), .. failed]);

        Assert.Contains("quorum lost", (await agent.Run("doctor", "-only=quorum")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leader_with_a_quorum_of_other_voters_needs_no_further_server()
    {
        using StubAgent agent = CreateAgent(Voter("s1"), Former, Replacement("false"), Voter("s3"));

        CliRun run = await agent.Run("doctor", "-only=quorum");

        Assert.Contains("s2 is in the gossip pool but is not a Raft peer yet", run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("Add a server", run.Out, StringComparison.Ordinal);
    }

    private static string Replacement(string isUnproven) =>
        $$"""{"ID":"b","Node":"s2","Address":"10.0.0.2:8300","Status":"alive","Answers":true,"Unproven":{{isUnproven}},{{Report}} }""";
}
