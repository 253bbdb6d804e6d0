using Consul.Fast.Gossip.Core;
using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Core.Serf;

namespace Consul.Fast.Simulation.Tests.Gossip;

/// <summary>
/// Checks that members that restart simultaneously with new addresses, in a pool that still has the old addresses, are known to all members
/// long before the periodic push/pull, which runs at most every 30 s.
/// </summary>
public sealed class NewAddressTests
{
    private const int Seeds = 40;

    private static readonly SwimOptions s_quick = SwimOptions.ConsulLan with
    {
        GossipInterval = TimeSpan.FromMilliseconds(20),
        ProbeInterval = TimeSpan.FromMilliseconds(200),
        ProbeTimeout = TimeSpan.FromMilliseconds(100),
        SuspicionMult = 2,
    };

    [Theory]
    [InlineData(1, 2, true, 3)]
    [InlineData(3, 1, true, 3)]
    [InlineData(5, 1, true, 8)]
    [InlineData(3, 20, true, 6)]
    [InlineData(3, 1, false, 12)]
    public void Members_that_restart_with_new_addresses_converge_quickly(int moving, int staying, bool quick, int seconds)
    {
        for (ulong seed = 1; seed <= Seeds; seed++)
        {
            TimeSpan took = new Run(seed, moving, staying, quick ? s_quick : SwimOptions.ConsulLan).Play();
            Assert.True(took < TimeSpan.FromSeconds(seconds), $"seed {seed}: it took {took}");
        }
    }

    private sealed class Run : ISimObserver
    {
        private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(50);
        private static readonly TimeSpan s_retryJoin = TimeSpan.FromMilliseconds(200);

        /// <summary>Longer than any suspicion timeout, so a view that holds this long is stable.</summary>
        private static readonly TimeSpan s_calm = TimeSpan.FromSeconds(25);

        private readonly SimPool _pool;
        private readonly SimNode[] _moving;

        public Run(ulong seed, int moving, int staying, SwimOptions swim)
        {
            _pool = new SimPool(seed, moving + staying, swim, SerfOptions.Consul, this, new OneNodePerName());
            _moving = _pool.Nodes[..moving];
        }

        /// <returns>The time from the restart until all members' views are correct and stable.</returns>
        public TimeSpan Play()
        {
            _pool.StartComplete();
            _pool.RunFor(TimeSpan.FromSeconds(5) + _pool.Random.Below(TimeSpan.FromSeconds(5)));
            foreach (SimNode node in _moving) node.Crash();
            _pool.RunFor(_pool.Random.Below(TimeSpan.FromMilliseconds(300)));
            TimeSpan start = _pool.Now;
            foreach (SimNode node in _moving)
            {
                node.Move();
                _pool.After(_pool.Random.Below(TimeSpan.FromMilliseconds(500)), () =>
                {
                    node.Start(node.Snapshot);
                    KeepJoining(node);
                });
            }

            TimeSpan lastWrong = start;
            while (_pool.Now - lastWrong < s_calm && _pool.Now - start < TimeSpan.FromMinutes(2))
            {
                _pool.RunFor(s_step);
                if (!_pool.Nodes.All(KnowsAll)) lastWrong = _pool.Now;
            }

            return lastWrong - start;
        }

        public void OnMember(SimNode at, in MemberNotice notice)
        {
        }

        public void OnUserEvent(SimNode at, in SerfUserEvent message)
        {
        }

        public void OnWarning(SimNode at, in Warning warning)
        {
        }

        public void OnResponse(SimNode at)
        {
        }

        public void AfterEvent(SimNode? node)
        {
        }

        /// <summary>Retries joining through a member that did not move.</summary>
        private void KeepJoining(SimNode node)
        {
            if (node.HasJoined) return;
            SimNode known = _pool.Nodes[^1];
            node.Step((core, now) => core.Join(now, [new JoinTarget(known.Address, known.Name)], ignoreOld: true, token: 1));
            _pool.After(s_retryJoin, () => KeepJoining(node));
        }

        private bool KnowsAll(SimNode observer) => observer.Core is { } core && _moving.All(node => IsRight(core.Members, node));

        private static bool IsRight(MemberTable known, SimNode node) =>
            known.Find(node.Name) is var slot and not MemberSlot.None && known[slot].Identity.Address == node.Address
            && known[slot] is { State: NodeState.Alive, Status: StatusByte.Alive };
    }

    private sealed class OneNodePerName : IPoolPolicy
    {
        public bool Admits(in Alive candidate) => true;

        public bool AdmitsMerge(ReadOnlySpan<PushNodeState> nodes) => true;

        public bool IsSameNode(ReadOnlyMemory<byte> meta, ReadOnlyMemory<byte> other) => true;

        public TimeSpan? ForgetAfter(ReadOnlyMemory<byte> meta) => null;

        public bool Matches(ReadOnlySpan<byte> expression, ReadOnlySpan<byte> text) => false;
    }
}
