using Consul.Fast.Consensus.Autopilot;

namespace Consul.Fast.Consensus.Tests.Autopilot;

public sealed class PromotionRulesTests
{
    private static readonly TimeSpan s_now = TimeSpan.FromMinutes(5);

    /// <summary>The stabilization time is ten seconds. It is waived until autopilot has been running for longer than that.</summary>
    [Theory]
    [InlineData(0, 0, true)]
    [InlineData(10, 0, true)]
    [InlineData(10, 10, true)]
    [InlineData(11, 11, true)]
    [InlineData(11, 10, true)]
    [InlineData(11, 9, false)]
    [InlineData(60, 0, false)]
    [InlineData(60, 10, true)]
    public void Healthy_server_is_promoted_once_stable(int runningSeconds, int stableSeconds, bool promoted)
    {
        AutopilotState state = State(runningSeconds, new Candidate("b", AutopilotRole.NonVoter, Healthy: true, stableSeconds));
        Assert.Equal(promoted ? ["b"] : [], Promoted(state));
    }

    [Theory]
    [InlineData(AutopilotRole.Leader)]
    [InlineData(AutopilotRole.Voter)]
    [InlineData(AutopilotRole.Staging)]
    [InlineData(AutopilotRole.None)]
    public void Only_non_voters_are_promoted(string standing) =>
        Assert.Empty(Promoted(State(60, new Candidate("b", standing, Healthy: true, 30))));

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public void Unhealthy_server_is_never_promoted(int runningSeconds) =>
        Assert.Empty(Promoted(State(runningSeconds, new Candidate("b", AutopilotRole.NonVoter, Healthy: false, 30))));

    [Fact]
    public void All_eligible_servers_are_promoted_together()
    {
        AutopilotState state = State(
            60,
            new Candidate("b", AutopilotRole.NonVoter, Healthy: true, 30),
            new Candidate("c", AutopilotRole.NonVoter, Healthy: true, 5),
            new Candidate("d", AutopilotRole.NonVoter, Healthy: true, 10));
        Assert.Equal(["b", "d"], Promoted(state));
    }

    [Fact]
    public void No_server_is_promoted_before_the_first_state_update() =>
        Assert.Empty(PromotionRules.Due(AutopilotState.None, new AutopilotPolicy(), s_now));

    private static IEnumerable<string> Promoted(AutopilotState state) =>
        PromotionRules.Due(state, new AutopilotPolicy(), s_now).Select(static s => s.Server.Id);

    /// <param name="runningSeconds">The time since autopilot's first state update.</param>
    private static AutopilotState State(int runningSeconds, params Candidate[] servers) => new()
    {
        FirstUpdateAt = s_now - TimeSpan.FromSeconds(runningSeconds),
        Servers =
        [
            .. servers.Select(static s => new ServerState(
                new KnownServer(s.Id, s.Id, Cluster.Address(s.Id), NodeStatus.Alive), s.Standing, default, s.Healthy, Cluster.Start)
            {
                StableAt = s_now - TimeSpan.FromSeconds(s.StableSeconds),
            }),
        ],
    };

    private sealed record Candidate(string Id, string Standing, bool Healthy, int StableSeconds);
}
