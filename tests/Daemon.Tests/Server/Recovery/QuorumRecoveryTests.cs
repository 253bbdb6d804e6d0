using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Recovery;

namespace Consul.Fast.Daemon.Tests.Server.Recovery;

/// <summary>Tests when quorum recovery may abandon servers, and which server's log it uses.</summary>
public sealed class QuorumRecoveryTests
{
    [Fact]
    public void Exactly_the_lost_servers_must_be_abandoned()
    {
        ServerCondition[] members = [Present("a"), Lost("b"), Lost("c")];
        Assert.Null(QuorumRecovery.FindError(members, ["c", "b"]));
        foreach (string[] wrong in (string[][])[["b"], ["a", "b", "c"], [], ["b", "c", "d"]])
            Assert.StartsWith("the servers to give up must be", QuorumRecovery.FindError(members, wrong), StringComparison.Ordinal);
    }

    [Fact]
    public void Server_that_could_still_vote_is_not_abandoned()
    {
        ServerCondition led = Present("a") with { Report = new ServerReport { Leader = "10.0.0.2:8300" } };
        Assert.Equal("nothing to recover: a reports a leader at 10.0.0.2:8300", QuorumRecovery.FindError([led, Lost("b"), Lost("c")], ["b", "c"]));
        Assert.Equal("2 of 3 servers are reachable and will elect a leader without recovery", QuorumRecovery.FindError([Present("a"), Present("b"), Lost("c")], ["c"]));
        ServerCondition hung = Lost("b") with { Status = "alive" };
        Assert.StartsWith("b is alive in the gossip pool", QuorumRecovery.FindError([Present("a"), hung, Lost("c")], ["b", "c"]), StringComparison.Ordinal);
        ServerCondition foreign = Present("b") with { Error = "rpc: can't find method" };
        ServerCondition[] five = [Present("a"), foreign, Lost("c"), Lost("d"), Lost("e")];
        Assert.StartsWith("b is reachable but cannot take part in the recovery", QuorumRecovery.FindError(five, ["c", "d", "e"]), StringComparison.Ordinal);
    }

    [Fact]
    public void Server_without_data_does_not_prevent_a_recovery()
    {
        ServerCondition wiped = Present("b") with { Unproven = true, Error = "No cluster leader", Report = new ServerReport() };
        Assert.Null(QuorumRecovery.FindError([Present("a"), wiped, Lost("c")], ["c"]));
        Assert.Equal(
            "3 of 3 servers are reachable and will elect a leader without recovery",
            QuorumRecovery.FindError([Present("a"), wiped, wiped with { Id = "c" }], []));
        Assert.Equal("this server has no Raft data, and reaches no server that has", QuorumRecovery.FindError([], []));
    }

    [Fact]
    public void Interrupted_recovery_can_be_retried()
    {
        ServerCondition fenced = Present("b") with { Report = new ServerReport { GivenUp = true } };
        Assert.Null(QuorumRecovery.FindError([Present("a"), fenced, Lost("c")], ["c"]));
    }

    [Fact]
    public void The_most_up_to_date_log_is_chosen()
    {
        ServerCondition[] members = [Present("a", term: 3, index: 90), Present("b", term: 4, index: 80), Present("c", term: 4, index: 81), Lost("d")];
        Assert.Equal("c", QuorumRecovery.Newest(members).Id);
    }

    private static ServerCondition Present(string id, ulong term = 1, ulong index = 1) => new()
    {
        Id = id,
        Node = id,
        InRaft = true,
        Voter = true,
        Answers = true,
        Status = "alive",
        Report = new ServerReport { LastTerm = term, LastIndex = index },
    };

    private static ServerCondition Lost(string id) => new() { Id = id, Node = id, InRaft = true, Voter = true, Status = "failed", Error = "refused" };
}
