using Consul.Fast.Gossip.Core;
using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Core.Serf;

namespace Consul.Fast.Simulation.Tests.Gossip;

/// <summary>
/// Members that stay connected to the majority never see each other fail or leave, whatever happens to the others. A single such event at
/// the leader would end the member's sessions.
/// </summary>
public sealed class MajorityTests
{
    private static readonly SwimOptions s_memberlist = SwimOptions.ConsulLan with { ChallengeSuspects = false };

    [Theory]
    [InlineData(3, 8)]
    [InlineData(5, 8)]
    [InlineData(12, 4)]
    public void Minority_that_returns_fails_no_other_member(int nodes, int seeds) => Play(nodes, seeds, static run => run.DisturbMinority());

    [Theory]
    [Trait("Suite", "Long")]
    [InlineData(10, 30)]
    [InlineData(30, 4)]
    [InlineData(100, 1)]
    public void Minority_fails_no_other_member_in_further_pools(int nodes, int seeds) =>
        Play(nodes, seeds, static run => run.DisturbMinority());

    [Fact]
    public void Minority_of_Consul_agents_fails_no_other_member() => Play(10, seeds: 4, static run =>
    {
        foreach (SimNode node in run.Minority) node.Swim = s_memberlist;
        run.DisturbMinority();
    });

    [Fact]
    public void Member_that_returns_fails_no_Consul_agent() => Play(10, seeds: 4, minority: 1, play: static run =>
    {
        foreach (SimNode node in run.Majority) node.Swim = s_memberlist;
        run.Pool.StartComplete();
        for (int seconds = 10; seconds < 60; seconds += 12)
        {
            run.Cut(inbound: true, outbound: true);
            run.Pool.RunFor(TimeSpan.FromSeconds(seconds));
            run.Heal();
            run.Pool.RunFor(TimeSpan.FromMinutes(1));
        }
    });

    [Fact]
    public void Namesake_that_leaves_does_not_remove_the_member() => Play(5, seeds: 24, minority: 1, play: static run =>
    {
        (SimNode namesake, SimNode owner) = (run.Minority[0], run.Majority[^1]);
        namesake.Name = owner.Name;
        foreach (SimNode node in run.Majority) run.Join(node, run.Majority[0]);
        run.Pool.RunFor(TimeSpan.FromMinutes(2));
        run.Join(namesake, run.Majority[run.Pool.Random.Below(run.Majority.Length)]);
        run.Pool.RunFor(run.Pool.Random.Below(TimeSpan.FromMinutes(1)));
        run.Leave(namesake);

        run.Protected.Remove(owner);
        run.Leave(owner);
        Assert.Contains(run.Protected, node => node.Core!.Members[node.Core.FindMember(owner.Name)].Status == StatusByte.Left);
    });

    [Fact]
    public void Member_that_missed_a_rejoin_does_not_repeat_the_leave() => Play(20, seeds: 6, minority: 1, play: static run =>
    {
        SimNode restarted = run.Majority[^1];
        run.Pool.StartComplete();
        run.Protected.Remove(restarted);
        run.Leave(restarted);
        run.Cut(inbound: true, outbound: true);
        run.Pool.RunFor(TimeSpan.FromSeconds(50));
        run.Join(restarted, run.Majority[0]);
        run.Protected.Add(restarted);
        run.Heal();
        run.Pool.RunFor(TimeSpan.FromMinutes(2));
    });

    /// <summary>Compares the mean time until a member has detected a crash.</summary>
    [Theory]
    [InlineData(3, 1, 20)]
    [InlineData(5, 1, 20)]
    [InlineData(10, 3, 20)]
    [InlineData(60, 29, 1)]
    public void Challenges_do_not_delay_the_detection_of_crashes(int nodes, int crashes, int seeds)
    {
        double Measure(SwimOptions swim) =>
            Enumerable.Range(1, seeds).Average(seed => new Run((ulong)seed, nodes, crashes).CrashMinority(swim));

        (double plain, double challenged) = (Measure(s_memberlist), Measure(SwimOptions.ConsulLan));
        Assert.True(challenged < plain * 1.02, $"{challenged:F2} s with challenges, and {plain:F2} s without");
    }

    /// <param name="minority">The size of the minority, or null for a random size.</param>
    private static void Play(int nodes, int seeds, Action<Run> play, int? minority = null) =>
        Assert.All(GossipSimulationTests.Seeds(seeds), seed => play(new Run(seed, nodes, minority)));

    private sealed class Run : ISimObserver
    {
        private const int Outages = 4;

        private readonly ulong _seed;
        private readonly List<TimeSpan> _detections = [];

        public Run(ulong seed, int nodes, int? minority)
        {
            _seed = seed;
            Pool = new SimPool(seed, nodes, SwimOptions.ConsulLan, SerfOptions.Consul, this);
            int size = minority ?? (1 + Pool.Random.Below((nodes - 1) / 2));
            (Minority, Majority) = (Pool.Nodes[..size], Pool.Nodes[size..]);
            Protected = [.. Majority];
        }

        public SimPool Pool { get; }

        public SimNode[] Minority { get; }

        public SimNode[] Majority { get; }

        /// <summary>The members that must not see each other fail or leave.</summary>
        public HashSet<SimNode> Protected { get; }

        /// <summary>Cuts off or stalls the minority repeatedly.</summary>
        public void DisturbMinority()
        {
            Pool.StartComplete();
            Pool.Network.LossPerMille = Pool.Random.Below(20);
            for (int i = 0; i < Outages; i++)
            {
                Disturb();
                Pool.RunFor(Pool.Random.Below(TimeSpan.FromSeconds(Pool.Random.Below(4) == 0 ? 300 : 40)));
                Heal();
                Pool.RunFor(Pool.Random.Below(TimeSpan.FromMinutes(1)));
            }

            Pool.RunFor(TimeSpan.FromSeconds(90));
        }

        /// <returns>The mean seconds until a member has detected a crash.</returns>
        public double CrashMinority(SwimOptions swim)
        {
            foreach (SimNode node in Pool.Nodes) node.Swim = swim;
            Pool.StartComplete();
            foreach (SimNode node in Minority) node.Crash();
            Pool.RunFor(TimeSpan.FromSeconds(90));
            Assert.Equal(Minority.Length * Majority.Length, _detections.Count);
            return _detections.Average(static time => time.TotalSeconds);
        }

        public void Cut(bool inbound, bool outbound)
        {
            foreach (SimNode inside in Minority)
            {
                foreach (SimNode outside in Majority)
                {
                    if (inbound) Pool.Network.Cut(outside.Index, inside.Index);
                    if (outbound) Pool.Network.Cut(inside.Index, outside.Index);
                }
            }
        }

        public void Heal()
        {
            Pool.Network.Uncut();
            foreach (SimNode node in Minority)
            {
                node.Resume();
                node.Release();
            }
        }

        public void Join(SimNode node, SimNode through)
        {
            node.Start(node.Snapshot);
            if (node != through) node.Step((core, now) => core.Join(now, [new JoinTarget(through.Address, default)], ignoreOld: true, 1));
            Pool.RunFor(TimeSpan.FromSeconds(2));
        }

        public void Leave(SimNode node)
        {
            node.Step(static (core, now) => core.TryLeave(now, token: 2));
            Pool.RunFor(TimeSpan.FromSeconds(10));
            Assert.Equal(PoolState.Left, node.Core!.State);
            node.Crash();
        }

        public void OnMember(SimNode at, in MemberNotice notice)
        {
            if (notice.Change is not (MemberChange.Failed or MemberChange.Leave) || !Protected.Contains(at)) return;
            SimNode member = Pool.Nodes[SimPool.IndexOf(notice.Member.Address)];
            if (Protected.Contains(member))
                throw new InvariantException($"GOSSIP_SEED={_seed} at {Pool.Now}: node {at.Index} reports {notice.Change} for {member}");
            _detections.Add(Pool.Now);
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

        private void Disturb()
        {
            switch (Pool.Random.Below(8))
            {
                case 0:
                    foreach (SimNode node in Minority) node.Pause();
                    break;
                case 1:
                    foreach (SimNode node in Minority) node.Hold();
                    break;
                case int kind:
                    Cut(inbound: kind != 2, outbound: kind != 3);
                    break;
            }
        }
    }
}
