using Consul.Fast.Gossip.Core;
using Consul.Fast.Gossip.Core.Broadcasts;
using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Net;
using static Consul.Fast.Tests.OwnProcess;

namespace Consul.Fast.Gossip.Tests.Core;

/// <summary>Tests that a local bug aborts the process. <see cref="HostileInputTests"/> covers messages from peers.</summary>
public sealed class GossipInvariantTests
{
    [Fact]
    public Task Freeing_a_probed_member_aborts() => AssertViolatesAsync("gossip member slot 0 freed while in use", static () =>
    {
        MemberTable table = CreateTable();
        table.AddToProbeList(0, new SeededRandom(1));
        table.Remove(0);
        return Task.CompletedTask;
    });

    [Fact]
    public Task Freeing_a_serf_member_aborts() => AssertViolatesAsync("gossip member slot 0 freed while in use", static () =>
    {
        MemberTable table = CreateTable();
        table[0].Status = StatusByte.Failed;
        table.Remove(0);
        return Task.CompletedTask;
    });

    [Fact]
    public Task Listing_a_member_twice_aborts() => AssertViolatesAsync("gossip member slot 0 added to the probe list twice", static () =>
    {
        MemberTable table = CreateTable();
        table.AddToProbeList(0, new SeededRandom(1));
        table.AddToProbeList(0, new SeededRandom(1));
        return Task.CompletedTask;
    });

    [Fact]
    public Task Removing_a_fired_timer_aborts() => AssertViolatesAsync("gossip timer 0 used after it ended", static () =>
    {
        var timers = new TimerHeap();
        int fired = timers.Add(TimeSpan.Zero, TimerKind.Suspicion);
        timers.Add(TimeSpan.FromSeconds(1), TimerKind.ProbeTick);
        timers.TryTake(TimeSpan.Zero, out _, out _);
        timers.Remove(ref fired);
        return Task.CompletedTask;
    });

    [Fact]
    public Task Freeing_a_broadcast_twice_aborts() => AssertViolatesAsync("gossip broadcast 0 freed twice", static () =>
    {
        var pool = new BroadcastPool();
        Broadcast broadcast = pool.Rent();
        pool.Return(broadcast);
        pool.Return(broadcast);
        return Task.CompletedTask;
    });

    private static MemberTable CreateTable()
    {
        var table = new MemberTable();
        table.Add(NodeIdentity.From(new Alive(1, "a"u8.ToArray(), GossipAddress.IPv4(10, 0, 0, 1, 7946), default, VersionVector.Consul)));
        return table;
    }
}
