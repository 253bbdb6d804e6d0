using Consul.Fast.Gossip.Core;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Options;

namespace Consul.Fast.Simulation.Tests.Gossip;

/// <summary>Members gossip to failed members for 30 s, which can use up all transmissions of a query.</summary>
public sealed class KeyQueryTests
{
    [Theory]
    [InlineData(2, 2)]
    [InlineData(2, 3)]
    [InlineData(3, 6)]
    public void Key_operation_reaches_every_survivor_of_a_recent_outage(int survivors, int failed)
    {
        int[] incomplete = [.. Enumerable.Range(1, 200).Where(seed => CountResponses((ulong)seed, survivors, failed) != survivors)];

        Assert.True(incomplete.Length == 0, $"a response is missing with {incomplete.Length} seeds: {string.Join(' ', incomplete)}");
    }

    private static int CountResponses(ulong seed, int survivors, int failed)
    {
        var pool = new SimPool(seed, survivors + failed, SwimOptions.ConsulLan, SerfOptions.Consul, new NoObserver());
        pool.StartComplete();
        foreach (SimNode node in pool.Nodes[survivors..]) node.Crash();
        pool.RunFor(TimeSpan.FromSeconds(30));
        pool.Nodes[0].Step(static (core, now) => core.TryQueryKeys(now, KeyOperation.List, default, relayFactor: 0, token: 1));
        pool.RunFor(TimeSpan.FromSeconds(10));
        return pool.Nodes[0].Keys!.ResponseCount;
    }

    private sealed class NoObserver : ISimObserver
    {
        public void OnMember(SimNode at, in MemberNotice notice) { }

        public void OnUserEvent(SimNode at, in SerfUserEvent message) { }

        public void OnWarning(SimNode at, in Warning warning) { }

        public void OnResponse(SimNode at) { }

        public void AfterEvent(SimNode? node) { }
    }
}
