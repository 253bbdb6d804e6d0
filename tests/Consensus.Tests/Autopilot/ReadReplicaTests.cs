using Consul.Fast.Consensus.Autopilot;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Autopilot;

/// <summary>In these clusters, "a" is the leader, and the servers whose ID starts with "r" are read replicas.</summary>
public sealed class ReadReplicaTests
{
    [Fact]
    public void A_replica_is_not_promoted_and_adds_no_failure_tolerance()
    {
        AutopilotState state = State("a! b+ c- r1- r2-");
        Assert.Equal(["c"], PromotionRules.Due(state, new AutopilotPolicy(), TimeSpan.Zero).Select(static server => server.Server.Id));
        Assert.Equal((0, true, ServerState.ReadReplicaType), (state.FailureTolerance, state.Healthy, state.Find("r1")!.NodeType));
    }

    [Theory]
    [InlineData("a! b+ c+ r+", "", 0, "r")]
    [InlineData("a! b+ c+ r+", "c", 3, "r")]
    [InlineData("a! r+", "", 0, "r")]
    [InlineData("a! b+ r+", "r", 0, "r")]
    [InlineData("a! b+ r+", "b", 0, null)]
    [InlineData("a! b+ r+", "", 3, null)]
    [InlineData("a! b+ r-", "", 0, null)]
    public void A_replica_is_demoted_only_if_the_other_voters_suffice(string servers, string failed, int minQuorum, string? demoted)
    {
        var policy = new AutopilotPolicy { MinQuorum = (ulong)minQuorum };
        Assert.Equal(demoted, DemotionRules.Next(Cluster.Configuration(servers), State(servers, failed), policy)?.Id);
    }

    [Fact]
    public void Demotions_from_one_state_see_each_other() =>
        Assert.Null(DemotionRules.Next(
            Cluster.Configuration("a! b+ r1- r2+"), State("a! b+ r1+ r2+", failed: "b"), new AutopilotPolicy()));

    [Fact]
    public void A_replica_with_a_vote_grants_it_but_never_campaigns()
    {
        CoreFixture fixture = new(CoreFixture.Holding(CoreFixture.Cluster("a", "b", "c"), 1), isReadReplica: true);
        fixture.Elapse(TimeSpan.FromSeconds(20));
        fixture.Step((core, now) => core.OnTimeoutNow(now, new TimeoutNowRequest(0), fixture));
        fixture.Step(static (core, now) => Assert.NotNull(core.ForceNewCluster(now)));
        fixture.CompleteWrites();
        Assert.Equal(RaftRole.Follower, fixture.Core.Role);
        Assert.Empty(fixture.Sent);
        Assert.True(fixture.RequestVote(new VoteRequest(2, "b:8300", 1, 1, LeadershipTransfer: false)).Granted);
    }

    private static AutopilotState State(string servers, string failed = "")
    {
        ClusterConfiguration configuration = Cluster.Configuration(servers);
        Dictionary<string, KnownServer> known = configuration.Servers.ToDictionary(
            static server => server.Id,
            server => new KnownServer(server.Id, server.Id, server.Address, server.Id == failed ? NodeStatus.Failed : NodeStatus.Alive)
            {
                IsReadReplica = server.Id[0] == 'r',
            });
        return HealthRules.Next(AutopilotState.None, new AutopilotInputs(
            Cluster.Start, TimeSpan.Zero, new AutopilotPolicy(), configuration, "a", 1, 1, known,
            known.Keys.ToDictionary(static id => id, static _ => new ServerProgress(0, 1, 1))));
    }
}
