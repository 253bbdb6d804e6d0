using Consul.Fast.Cluster.Tests.Faults.Injectors;
using Consul.Fast.Cluster.Tests.Faults.Mesh;
using Consul.Fast.Cluster.Tests.Faults.Peering;
using Consul.Fast.Cluster.Tests.Faults.Workloads;

namespace Consul.Fast.Cluster.Tests.Faults;

/// <summary>Lists all workloads and faults. Every run injects every fault; the seed decides their order and combinations.</summary>
internal static class FaultSchedule
{
    /// <summary>The mesh workloads, each with the state level that it needs and must not be the one to raise.</summary>
    private static readonly (int Level, Func<Round, Workload> Create)[] s_mesh =
    [
        (0, static round => new DataplaneWorkload(round)), (0, static round => new MeshCaWorkload(round)),
        (1, static round => new ProxySettingsWorkload(round)), (1, static round => new DestinationWorkload(round)),
        (1, static round => new AwsLoginWorkload(round)), (3, static round => new ApiGatewayWorkload(round)),
    ];

    /// <summary>Returns the workloads of an ordinary round. To save CPU time, the mesh workloads take turns.</summary>
    /// <param name="turn">Selects the mesh workload.</param>
    public static Workload[] CreateWorkloads(Round round, int turn)
    {
        Workload[] mesh = CreateMeshWorkloads(round);
        return
        [
            new RegisterWorkload(round), new ExactlyOnceWorkload(round), new StreamWorkload(round), new RevocationWorkload(round),
            new BlockingQueryWorkload(round), new PrefixWatchWorkload(round), new ReplicationWorkload(round),
            round.InitialLevel < 2 ? new StateLevelWorkload(round) : new TtlWorkload(round),
            mesh[turn % mesh.Length],
            .. round.InitialLevel < 3 ? [] : (Workload[])[new PeeringWorkload(round)],
            .. round.HasMixedFaults ? (Workload[])[new CaRotationWorkload(round)] : [],
        ];
    }

    /// <summary>Returns all mesh workloads that the state level allows.</summary>
    public static Workload[] CreateMeshWorkloads(Round round) =>
        [.. s_mesh.Where(each => each.Level <= round.InitialLevel).Select(each => each.Create(round))];

    /// <summary>Returns the faults of the last round, in which all mesh workloads run together at the highest state level.</summary>
    public static Fault[] CreateMeshFaults() => [new KillLeader(), new RestoreSnapshot()];

    /// <summary>Returns the faults of each ordinary round.</summary>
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
        return rounds;
    }

    /// <summary>Returns the fault of each round with default lifetimes. The first ones reach the state level of peerings.</summary>
    public static List<Fault> DrawCalendar(Random random) =>
    [
        new RaiseLevel(), new RaiseLevel(),
        .. Shuffle(
            random, new StepClocks(1, isEveryHost: true), new StepClocks(1, isEveryHost: false), new StepClocks(-1, random.Next(2) == 0),
            new LongDowntime()),
    ];

    public static Workload[] CreateCalendarWorkloads(Round round) => round.InitialLevel < 3 ? [new ReplicationWorkload(round)]
        :
        [
            new RegisterWorkload(round), new ReplicationWorkload(round), new PeeringWorkload(round), new ValidityWorkload(round),
            .. round.Injects<StepClocks>() ? (Workload[])[new RetentionWorkload(round)] : [],
        ];

    /// <summary>Returns the faults of each round that hits single links or a leader's successor. The first one has no write IDs.</summary>
    public static List<Fault[]> DrawPartialFaults(Random random)
    {
        Fault[][] rounds =
        [
            [new CutClientLinks()], [new CutClientLinks(), new RestoreSnapshot()], [new IsolateFollower()], [new IsolateClients()],
            [new BreakWanLink()], [new SlowUplink()], [new DropLargePackets()], [new RestartLeader()], [new ScaleDown()],
        ];
        random.Shuffle(rounds);
        // The stalls come before any transfer, which would start the cool-down. The agents stay without retry_join after the last round.
        return [[new CutClientLinks()], [new RaiseLevel()], [new StallEachLeader()], .. rounds, [new StartBeforeNetwork()]];
    }

    public static Workload[] CreatePartialFaultWorkloads(Round round)
    {
        bool hasErrors = round.Injects<CutClientLinks>() || round.Injects<IsolateFollower>();
        bool hasDns = (hasErrors && !round.DiscardsWrites) || round.Injects<IsolateClients>();
        return
        [
            new ExactlyOnceWorkload(round),
            .. hasErrors && round.InitialLevel >= 2 ? (Workload[])[new RejectedWriteWorkload(round)] : [],
            .. hasDns ? (Workload[])[new DnsWorkload(round)] : [],
        ];
    }

    /// <summary>Returns the fault of each round that bounds the waits. The first one reaches the state level of write IDs.</summary>
    public static List<Fault> DrawSilences(Random random) =>
    [
        new RaiseLevel(),
        .. Shuffle(
            random, new SilenceVoter(isLeader: true, isPause: true), new SilenceVoter(isLeader: true, isPause: false),
            new SilenceVoter(isLeader: false, isPause: true), new SilenceVoter(isLeader: false, isPause: false)),
    ];

    private static List<Fault> Shuffle(Random random, params Fault[] faults)
    {
        random.Shuffle(faults);
        return [.. faults];
    }
}
