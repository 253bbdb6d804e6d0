using Consul.Fast.Daemon.Server.Peering.Core;

namespace Consul.Fast.Daemon.Tests.Server.Peering;

public sealed class RedialPlanTests
{
    private readonly RedialPlan _plan = new();

    [Fact]
    public void Backoff_is_between_rounds_and_a_working_stream_resets_it()
    {
        Assert.Equal("a 8, b 8", Dial(2, static _ => DialOutcome.Unreachable));
        Assert.False(_plan.HasFailed);
        Assert.Equal("c 2000, a 8, b 8, c 4000", Dial(4, static _ => DialOutcome.Unreachable));
        Assert.EndsWith("c 64000, a 8, b 8, c 64000", Dial(15, static _ => DialOutcome.Unreachable), StringComparison.Ordinal);
        Assert.True(_plan.HasFailed);

        Assert.Equal("a 8", Dial(1, static _ => DialOutcome.Worked));
        Assert.False(_plan.HasFailed);
        Assert.Equal("b 8, c 8, a 2000", Dial(3, static _ => DialOutcome.Unreachable));
    }

    [Fact]
    public void Followers_are_retried_quickly_unless_their_leader_rejects_the_stream()
    {
        Assert.Equal("a 8, b 2000, a 8, b 4000", Dial(4, static address => address == "b" ? DialOutcome.Rejected : DialOutcome.NotLeader));
        Assert.EndsWith("c 8, a 8, b 8, c 16, a 8, b 8, c 32", Dial(21, static _ => DialOutcome.NotLeader), StringComparison.Ordinal);
        Assert.EndsWith("c 2000", Dial(30, static _ => DialOutcome.NotLeader), StringComparison.Ordinal);
    }

    [Fact]
    public void Named_leader_is_tried_once_per_round() =>
        Assert.Equal("a 8, d 8, b 8, c 8, a 8, d 8", Dial(6, static _ => DialOutcome.NotLeader, leader: "d"));

    [Fact]
    public void Direct_addresses_are_tried_only_if_the_gateways_reach_no_server()
    {
        Assert.Equal("g 8, g 8, g 8", Dial(3, static _ => DialOutcome.NotLeader, ["g"], leader: "d"));
        Assert.Equal("g 8, a 8", Dial(2, static _ => DialOutcome.Unreachable, ["g"]));
    }

    /// <returns>Each address with the milliseconds that the dialer waits afterwards.</returns>
    private string Dial(int attempts, Func<string, DialOutcome> outcome, string[]? gateways = null, string? leader = null) => string.Join(
        ", ",
        from _ in Enumerable.Range(0, attempts)
        let address = _plan.Next(gateways ?? [], ["a", "b", "c"])
        select $"{address} {_plan.Record(outcome(address), leader).TotalMilliseconds}");
}
