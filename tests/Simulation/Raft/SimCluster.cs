using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Net;
using Consul.Fast.Tests.Harness.History;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>Simulates a whole cluster and its clients on one thread. Deterministic for a given seed.</summary>
internal sealed class SimCluster
{
    private const int Clients = 4;

    public SimCluster(ulong seed, SimShape shape)
    {
        Shape = shape;
        Seed = seed;
        // Use one random stream per concern, so that changing one concern does not affect the others' choices.
        SeededRandom seeds = new(seed);
        Random = new SeededRandom(seeds.NextUInt64());
        DiskRandom = new SeededRandom(seeds.NextUInt64());
        SeededRandom limits = new(seed ^ 0x11317);
        Network = new SimNetwork(this, new SeededRandom(seeds.NextUInt64()), limits);
        Gossip = new SimGossip(this, new SeededRandom(seed ^ 0x605519));
        Checks = new OutputChecks(this);
        Ledger = new CommitLedger(this);
        Servers = [.. Enumerable.Range(0, shape.Servers).Select(i => new SimServer(this, i))];
        Limits = new LimitHarm(this, limits);
        Workload = [.. Enumerable.Range(0, Clients).Select(i => new SimClient(this, i, new SeededRandom(seeds.NextUInt64())))];
    }

    public ulong Seed { get; }

    public SimShape Shape { get; }

    public VirtualTime Time { get; } = new();

    public SeededRandom Random { get; }

    public SeededRandom DiskRandom { get; }

    /// <summary>Injects disk-full faults. Has its own random stream, so it does not affect the other faults.</summary>
    public LimitHarm Limits { get; }

    /// <summary>Whether the invariants are checked. A scenario turns them off to show the effects of a fault that Raft excludes.</summary>
    public bool IsChecked { get; set; } = true;

    public OutputChecks Checks { get; }

    public CommitLedger Ledger { get; }

    public SimNetwork Network { get; }

    public SimGossip Gossip { get; }

    public SimServer[] Servers { get; }

    public SimClient[] Workload { get; }

    public Recorder History { get; } = new();

    /// <summary>The server with the highest term among those that believe they are the leader, or null.</summary>
    public SimServer? Leader => Servers.Where(s => s.IsLeader).MaxBy(s => s.Core.Term);

    public SimServer? Find(string id) => Array.Find(Servers, s => s.Id == id);

    /// <summary>Returns the server that has the address now, whether it is up or down.</summary>
    public SimServer? FindAt(string address) => Array.Find(Servers, s => s.Address == address);

    public SimServer Pick() => Servers[Random.Below((ulong)Servers.Length)];

    public void Bootstrap()
    {
        ClusterConfiguration configuration = new(
            [.. Servers.Take(Shape.Voters).Select(s => new RaftServer(Suffrage.Voter, s.Id, s.Address))]);
        foreach (SimServer server in Servers)
        {
            server.Start();
            if (configuration.IsVoter(server.Id)) server.Bootstrap(configuration);
        }
    }

    public void Run(TimeSpan duration) => Time.RunUntil(Time.Now + duration);

    /// <summary>Runs until the condition holds or <paramref name="limit"/> elapses. Returns false on timeout.</summary>
    public bool RunUntil(Func<bool> condition, TimeSpan limit)
    {
        TimeSpan end = Time.Now + limit;
        while (!condition())
        {
            if (Time.Now >= end) return false;
            Run(TimeSpan.FromMilliseconds(100));
        }

        return true;
    }

    public override string ToString()
    {
        StringBuilder text = new($"at {Time.Now}, {Ledger.CommitIndex} committed");
        foreach (SimServer server in Servers) text.Append('\n').Append(server);
        return text.ToString();
    }
}
