using Consul.Fast.Consensus;
using Consul.Fast.Tests.Harness.History;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>One seeded run: a fault-free start, fault injection, healing, and checks that the cluster recovered.</summary>
internal sealed class SimRun(ulong seed, SimShape shape)
{
    private static readonly TimeSpan Harm = TimeSpan.FromSeconds(30);

    /// <summary>Backoff grows to ten seconds, and a few elections may end in split votes.</summary>
    private static readonly TimeSpan RecoveryLimit = TimeSpan.FromSeconds(45);

    private readonly SimCluster _cluster = new(seed, shape);

    public long Events => _cluster.Time.EventsRun;

    public ulong Committed => _cluster.Ledger.CommitIndex;

    public int Leaders => _cluster.Ledger.Leaders;

    public int OperationsDone => _cluster.Workload.Sum(c => c.Succeeded);

    /// <returns>Null on success, otherwise the failure and how to reproduce it.</returns>
    public string? Execute() => Execute(static cluster => cluster.Run(Harm), hasRandomFaults: true);

    /// <summary>Runs a scenario on a cluster that has a leader and busy clients.</summary>
    /// <inheritdoc cref="Execute()"/>
    public string? Execute(Action<SimCluster> scenario, bool hasRandomFaults = false)
    {
        try
        {
            Run(scenario, hasRandomFaults);
            return null;
        }
        catch (Exception e)
        {
            string what = e is InvariantException ? e.Message : $"{e}";
            return $"RAFT_SEED={seed} RAFT_SHAPE={shape}: {what}\n{_cluster}";
        }
    }

    private void Run(Action<SimCluster> scenario, bool hasRandomFaults)
    {
        Chaos chaos = new(_cluster);
        // Bootstrap before any disk faults are injected.
        _cluster.Bootstrap();
        Demand(() => _cluster.Leader is not null, TimeSpan.FromSeconds(20), "no leader at the beginning");
        foreach (SimClient client in _cluster.Workload) client.Start();
        _cluster.Run(TimeSpan.FromSeconds(1));
        if (shape is { WipesDisks: true, ReusesAddresses: true }) CheckExchangeWithoutGossip();
        if (hasRandomFaults) chaos.Start();
        scenario(_cluster);
        chaos.Heal();
        // Let in-flight messages arrive and RPCs with lost replies time out.
        _cluster.Run(TimeSpan.FromSeconds(3));
        CheckProgress();
        if (shape.ReusesAddresses) Demand(HasCorrectAddresses, RecoveryLimit, "the configuration does not get the servers' addresses");
        foreach (SimClient client in _cluster.Workload) client.Stopped = true;
        Demand(IsConverged, RecoveryLimit, "servers do not converge");
        CheckQuiet();
        HistoryCheck check = Linearizability.Check(_cluster.History.Operations);
        if (check.Verdict != Verdict.Linearizable) throw new InvariantException($"the clients' history: {check}");
    }

    /// <summary>Checks that two wiped servers at exchanged addresses catch up, before gossip has corrected those addresses.</summary>
    private void CheckExchangeWithoutGossip()
    {
        SimServer[] wiped = [.. _cluster.Servers.Where(static server => !server.IsLeader).Take(2)];
        string[] addresses = [wiped[1].Address, wiped[0].Address];
        _cluster.Gossip.IsSilent = true;
        foreach (SimServer server in wiped) server.Crash(rejectsQuickly: true);
        foreach ((SimServer server, string address) in wiped.Zip(addresses))
        {
            server.Wipe();
            server.MoveTo(address);
        }

        foreach (SimServer server in wiped) server.Start();
        Demand(() => wiped.All(static server => !server.Core.HardState.IsUnproven), RecoveryLimit, "wiped servers do not catch up");
        _cluster.Gossip.IsSilent = false;
        foreach (SimServer server in wiped) _cluster.Gossip.OnStart(server);
    }

    /// <summary>Checks that every client makes progress.</summary>
    private void CheckProgress()
    {
        int[] before = [.. _cluster.Workload.Select(c => c.Succeeded)];
        Demand(() =>
        {
            if (_cluster.Leader is { } leader) Membership.CorrectAddresses(_cluster, leader);
            return _cluster.Workload.Select((c, i) => c.Succeeded > before[i] + 2).All(done => done);
        }, RecoveryLimit, "clients get nothing done after everything was repaired");
    }

    private bool HasCorrectAddresses() =>
        _cluster.Gossip.IsComplete && _cluster.Leader is { } leader && !Membership.CorrectAddresses(_cluster, leader);

    private bool IsConverged()
    {
        if (_cluster.Leader is not { } leader || leader.AppliedIndex != leader.Core.LastIndex) return false;
        foreach (RaftServer member in leader.Core.Latest.Configuration.Servers)
        {
            SimServer server = _cluster.Find(member.Id)!;
            if (server.AppliedIndex != leader.AppliedIndex || server.Machine.State != leader.Machine.State) return false;
        }

        return true;
    }

    /// <summary>Checks that leadership is stable in an idle cluster.</summary>
    private void CheckQuiet()
    {
        SimServer leader = _cluster.Leader!;
        ulong term = leader.Core.Term;
        _cluster.Run(TimeSpan.FromSeconds(5));
        if (!leader.IsLeader || leader.Core.Term != term) throw new InvariantException("leadership changed in a quiet cluster");
        if (!IsConverged()) throw new InvariantException("servers of a quiet cluster differ");
    }

    private void Demand(Func<bool> condition, TimeSpan limit, string otherwise)
    {
        if (!_cluster.RunUntil(condition, limit)) throw new InvariantException(otherwise);
    }
}
