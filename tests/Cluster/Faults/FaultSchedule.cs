using Consul.Fast.Cluster.Tests.Faults.Injectors;
using Consul.Fast.Cluster.Tests.Faults.Mesh;
using Consul.Fast.Cluster.Tests.Faults.Peering;
using Consul.Fast.Cluster.Tests.Faults.Workloads;

namespace Consul.Fast.Cluster.Tests.Faults;

/// <summary>Lists all workloads and faults. Every run injects every fault; the seed decides their order and combinations.</summary>
internal static class FaultSchedule
{
    public static Workload[] CreateWorkloads(Round round) =>
    [
        new RegisterWorkload(round), new ExactlyOnceWorkload(round), new StreamWorkload(round), new RevocationWorkload(round),
        new BlockingQueryWorkload(round), new PrefixWatchWorkload(round), new ReplicationWorkload(round),
        round.InitialLevel < 2 ? new StateLevelWorkload(round) : new TtlWorkload(round),
        new MeshCaWorkload(round), new DataplaneWorkload(round),
        // These workloads need a state level, and must not be the ones to raise it.
        .. round.InitialLevel < 1 ? [] : (Workload[])[new ProxySettingsWorkload(round)],
        .. round.InitialLevel < 3 ? [] : (Workload[])[new ApiGatewayWorkload(round), new PeeringWorkload(round)],
    ];

    /// <summary>Returns the faults of each round.</summary>
    public static List<Fault[]> Draw(Random random)
    {
        // A mixed round takes one fault from each group, so that no two faults control the same thing.
        List<Fault> network = Shuffle(random, new IsolateLeader(), new SplitRandomly(), new SplitDatacenters(), new DegradeNetwork());
        List<Fault> process = Shuffle(random, new KillLeader(), new KillAllServers(), new PauseAgent(), new RestartAgent());
        List<Fault> state = Shuffle(random, new SlowDisks(), new RestoreSnapshot(), new RaiseLevel());
        int firstRaise = random.Next(2);
        state.Insert(firstRaise, new RaiseLevel());
        List<Fault>[] groups = [network, process, state];
        List<Fault[]> rounds =
        [
            .. Enumerable.Range(0, groups.Max(group => group.Count))
                .Select(i => groups.SelectMany(group => group.Skip(i).Take(1)).ToArray()),
        ];

        // These faults need a cluster that is otherwise healthy, and has state level 2.
        Fault[] exclusive = [new IsolateReplica(), new PauseLeader(), new ChurnLeaders(), new RecoverQuorum()];
        foreach (Fault fault in exclusive) rounds.Insert(random.Next(firstRaise + 1, rounds.Count + 1), [fault]);

        // The seed may raise the state level late, so this round gives the features of the highest level a failover and a restore.
        rounds.Add([new KillLeader(), new RestoreSnapshot()]);
        return rounds;
    }

    private static List<Fault> Shuffle(Random random, params Fault[] faults)
    {
        random.Shuffle(faults);
        return [.. faults];
    }
}
