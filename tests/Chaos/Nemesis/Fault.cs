using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests.Nemesis;

internal enum Reach
{
    /// <summary>A single server.</summary>
    One,

    /// <summary>Fewer than half of the servers: the others still have a quorum.</summary>
    Minority,

    /// <summary>Enough servers to lose quorum.</summary>
    Majority,

    All,
}

/// <summary>A fault that can be injected into servers and healed.</summary>
/// <param name="Begin">Injects the fault into the victims, the first of which may be the leader.</param>
/// <param name="End">Heals the fault, leaving the victims as they were, or at least running.</param>
internal sealed record Fault(
    string Name,
    Reach Reach,
    Func<LabCluster, IReadOnlyList<LabServer>, Task> Begin,
    Func<LabCluster, IReadOnlyList<LabServer>, Task> End)
{
    public static IReadOnlyList<Fault> All { get; } =
    [
        OnEach("kill", Reach.Minority, static server => server.KillAsync(), static server => server.Start()),
        OnEach("terminate", Reach.Minority, static server => server.TerminateAsync(), static server => server.Start()),
        OnEach("pause", Reach.Minority, static server => server.Pause(), static server => server.Continue()),
        OnStarted("fill the disk of", Reach.Minority, static server => server.Disk.Fill(), static server => server.Disk.Free()),
        OnEach("stall the disk of", Reach.Minority, static server => server.Disk.Stall(), static server => server.Disk.Resume()),
        OnSyncs("fail the syncs of", Reach.Minority, "*"),
        OnSyncs("fail the snapshot syncs of", Reach.Minority, SyncFaults.SnapshotFiles),
        OnStarted("take the files of", Reach.Minority, static server => server.TakeFiles(), static server => server.GiveFiles()),
        new("send oversized requests to", Reach.Minority, static (_, victims) => Done(victims, static server => server.Oversized.Begin()),
            static (_, victims) => Task.WhenAll(victims.Select(static server => server.Oversized.EndAsync()))),
        OnLinks("cut off", Reach.Minority, static (cluster, victims) => cluster.CutOff([.. victims])),
        OnLinks("silence", Reach.Minority, static (cluster, victims) => DropAll(cluster, victims, fromVictims: true)),
        OnLinks("deafen", Reach.Minority, static (cluster, victims) => DropAll(cluster, victims, fromVictims: false)),
        OnLinks("cut one link of", Reach.One, static (cluster, victims) => CutOneLink(cluster, victims[0], bothWays: true)),
        OnLinks("cut one link, one way, of", Reach.One, static (cluster, victims) => CutOneLink(cluster, victims[0], bothWays: false)),
        OnLinks("leave as only bridge between two halves", Reach.One, static (cluster, victims) => Bridge(cluster, victims[0])),
        OnEach("kill most:", Reach.Majority, static server => server.KillAsync(), static server => server.Start()),
        OnEach("pause most:", Reach.Majority, static server => server.Pause(), static server => server.Continue()),
        OnEach("stall the disks of most:", Reach.Majority, static server => server.Disk.Stall(), static server => server.Disk.Resume()),
        OnStarted("fill the disks of most:", Reach.Majority, static server => server.Disk.Fill(), static server => server.Disk.Free()),
        OnSyncs("fail the syncs of most:", Reach.Majority, "*"),
        OnLinks("separate all:", Reach.All, static (cluster, _) => Separate(cluster)),
        OnEach("kill all:", Reach.All, static server => server.KillAsync(), static server => server.Start()),
    ];

    private static Fault OnEach(string name, Reach reach, Action<LabServer> begin, Action<LabServer> end) =>
        OnEach(name, reach, server => Done(begin, server), end);

    private static Fault OnEach(string name, Reach reach, Func<LabServer, Task> begin, Action<LabServer> end) => new(
        name,
        reach,
        (_, victims) => Task.WhenAll(victims.Select(begin)),
        (_, victims) => Task.WhenAll(victims.Select(server => Done(end, server))));

    /// <summary>A fault that a running server must survive, but that may make a starting server exit with an error.</summary>
    private static Fault OnStarted(string name, Reach reach, Action<LabServer> begin, Action<LabServer> end) => OnEach(
        name,
        reach,
        async Task (LabServer server) =>
        {
            await Until.True(async () => (await server.Http.Get("/v1/agent/members")).Response is not null, $"{server.Name} has started");
            begin(server);
        },
        end);

    private static Fault OnSyncs(string name, Reach reach, string pattern) =>
        OnStarted(name, reach, server => server.SyncFaults.Fail(pattern), static server => server.SyncFaults.Heal());

    private static Fault OnLinks(string name, Reach reach, Action<LabCluster, IReadOnlyList<LabServer>> begin) => new(
        name,
        reach,
        (cluster, victims) =>
        {
            begin(cluster, victims);
            return Task.CompletedTask;
        },
        static (cluster, _) =>
        {
            cluster.Network.HealAll();
            return Task.CompletedTask;
        });

    private static Task Done(IReadOnlyList<LabServer> victims, Action<LabServer> action)
    {
        foreach (LabServer server in victims) action(server);
        return Task.CompletedTask;
    }

    private static Task Done(Action<LabServer> action, LabServer server)
    {
        action(server);
        return Task.CompletedTask;
    }

    private static void DropAll(LabCluster cluster, IReadOnlyList<LabServer> victims, bool fromVictims)
    {
        foreach ((LabServer one, LabServer other) in cluster.Pairs())
        {
            if (!victims.Contains(one) || victims.Contains(other)) continue;
            if (fromVictims) cluster.Network.Drop(one.Index, other.Index);
            else cluster.Network.Drop(other.Index, one.Index);
        }
    }

    private static void CutOneLink(LabCluster cluster, LabServer victim, bool bothWays)
    {
        LabServer other = cluster.Servers[(victim.Index + 1) % cluster.Servers.Count];
        cluster.Network.Drop(victim.Index, other.Index);
        if (bothWays) cluster.Network.Drop(other.Index, victim.Index);
    }

    /// <summary>Splits the other servers into two halves (even and odd) that can reach the bridge server but not each other.</summary>
    private static void Bridge(LabCluster cluster, LabServer bridge)
    {
        LabServer[] others = [.. cluster.Servers.Where(server => server != bridge)];
        for (int one = 0; one < others.Length; one++)
        {
            for (int other = 0; other < others.Length; other++)
            {
                if (one % 2 != other % 2) cluster.Network.Drop(others[one].Index, others[other].Index);
            }
        }
    }

    private static void Separate(LabCluster cluster)
    {
        foreach ((LabServer one, LabServer other) in cluster.Pairs()) cluster.Network.Drop(one.Index, other.Index);
    }
}
