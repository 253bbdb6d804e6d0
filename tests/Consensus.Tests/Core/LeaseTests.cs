using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Core;

/// <summary>The lease under which a leader serves reads. The core under test is a.</summary>
public sealed class LeaseTests
{
    private static readonly TimeSpan Lease = CoreFixture.Timings.LeaderLease;

    [Fact]
    public void Lease_runs_from_the_send_time_of_a_quorums_latest_replies()
    {
        CoreFixture fixture = CoreFixture.Leader("b", "c", "d", "e");
        TimeSpan start = fixture.Now;
        Accept(fixture, "b", sentAt: start);
        Assert.Equal(TimeSpan.Zero, fixture.Core.LeaseEnd);
        fixture.Elapse(TimeSpan.FromMilliseconds(300));
        Accept(fixture, "c", sentAt: fixture.Now);
        Assert.Equal(start + Lease, fixture.Core.LeaseEnd);
        Accept(fixture, "d", sentAt: start + TimeSpan.FromMilliseconds(100));
        Accept(fixture, "d", sentAt: start);
        Assert.Equal(start + TimeSpan.FromMilliseconds(100) + Lease, fixture.Core.LeaseEnd);
    }

    [Fact]
    public void Rejection_grants_no_lease()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Respond("b", static request => new AppendResponse(request.Term, 0, Success: false, NoRetryBackoff: true));
        Assert.Equal((RaftRole.Leader, TimeSpan.Zero), (fixture.Core.Role, fixture.Core.LeaseEnd));
    }

    [Fact]
    public void Transfer_ends_the_lease_and_only_later_requests_renew_it()
    {
        CoreFixture fixture = CoreFixture.Leader();
        fixture.Accept("b");
        Assert.Equal(fixture.Now + Lease, fixture.Core.LeaseEnd);
        fixture.Step(static (core, now) => core.TransferLeadership(now, "b"));
        Assert.Equal(TimeSpan.Zero, fixture.Core.LeaseEnd);

        TimeSpan during = fixture.Now;
        fixture.Elapse(TimeSpan.FromMilliseconds(10));
        fixture.Step(static (core, now) => core.OnRequestFailed(now, "b", new TimeoutNowRequest(core.Term)));
        Accept(fixture, "c", sentAt: during);
        Assert.Equal((false, TimeSpan.Zero), (fixture.Core.IsTransferring, fixture.Core.LeaseEnd));
        Accept(fixture, "c", sentAt: fixture.Now);
        Assert.Equal(fixture.Now + Lease, fixture.Core.LeaseEnd);
    }

    [Fact]
    public void Sole_voter_needs_no_replies()
    {
        CoreFixture fixture = new(CoreFixture.Holding(CoreFixture.Cluster("a"), 1));
        Assert.Equal(TimeSpan.Zero, fixture.Core.LeaseEnd);
        fixture.CompleteWrites();
        Assert.Equal(TimeSpan.MaxValue, fixture.Core.LeaseEnd);
    }

    private static void Accept(CoreFixture fixture, string peer, TimeSpan sentAt) => fixture.Step((core, now) =>
        core.OnAppendResponse(now, peer, CoreFixture.Heartbeat(2, "a") with { SentAt = sentAt }, new AppendResponse(2, 1, Success: true)));
}
