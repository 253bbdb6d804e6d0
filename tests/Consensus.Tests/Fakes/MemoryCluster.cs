using Consul.Fast.Consensus.Node;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Consensus.Tests.Fakes;

/// <summary>Several Raft nodes in one process, backed by fakes, in virtual time.</summary>
internal sealed class MemoryCluster : IAsyncDisposable
{
    private readonly TimerWheel _timers;
    private readonly Dictionary<string, Server> _servers = [];

    public MemoryCluster(params string[] ids)
    {
        Ids = ids;
        Clock = new RaftClock(() => Network.HasMessagesInFlight);
        _timers = new TimerWheel(Clock.Time);
    }

    public MemoryNetwork Network { get; } = new();

    public RaftClock Clock { get; }

    public IReadOnlyList<string> Ids { get; }

    public static RaftTimings Timings { get; } = RaftTimings.ForMultiplier(1) with { LeaderLease = TimeSpan.FromSeconds(1) };

    public SnapshotPolicy Snapshots { get; init; } = new(TimeSpan.FromHours(1), 1_000_000, 0);

    /// <summary>The initial configuration; by default all servers are voters.</summary>
    public ClusterConfiguration? First { get; init; }

    /// <summary>Changes the settings of a server.</summary>
    public Func<RaftOptions, RaftOptions>? Configure { get; init; }

    public Server this[string id] => _servers[id];

    public static async Task<MemoryCluster> StartAsync(params string[] ids)
    {
        MemoryCluster cluster = new(ids);
        await cluster.StartAllAsync();
        return cluster;
    }

    public async Task StartAllAsync()
    {
        foreach (string id in Ids) await StartAsync(id);
    }

    /// <summary>Starts a server, or restarts it with its existing stores.</summary>
    public async Task StartAsync(string id, bool bootstrap = true)
    {
        Server? before = _servers.GetValueOrDefault(id);
        Server server = new(before?.Log ?? new FakeLogStore(), before?.Snapshots ?? new FakeSnapshotStore());
        RaftOptions options = new()
        {
            ServerId = id,
            ServerAddress = CoreFixture.Address(id),
            Timings = Timings,
            Snapshots = Snapshots,
            StopTimeout = TimeSpan.FromMilliseconds(200),
            Seed = id[0],
        };
        server.Node = new RaftNode(
            Configure?.Invoke(options) ?? options, server.Log, server.Snapshots, server.Machine, _timers, Clock.Time,
            NullLogger.Instance, Network.Connect(id, server.Log, server.Snapshots));
        _servers[id] = server;
        await server.Node.StartAsync(bootstrap ? First ?? CoreFixture.Cluster([.. Ids]) : null);
        Clock.Follow(id, server.Node);
    }

    public async Task StopAsync(string id)
    {
        Network.Remove(id);
        await _servers[id].Node.DisposeAsync();
    }

    /// <summary>Waits for a leader that has a quorum and returns its ID.</summary>
    public async Task<string> LeaderAsync(params string[] among)
    {
        IEnumerable<string> candidates = among.Length == 0 ? Ids : among;
        string? leader = null;
        await Until.True(() =>
        {
            leader = candidates.FirstOrDefault(id => IsEstablished(_servers[id].Status));
            return leader is not null;
        }, "a leader");
        return leader!;
    }

    private static bool IsEstablished(RaftStatus status) =>
        status.Role == RaftRole.Leader && status.LastLogTerm == status.Term && status.CommitIndex >= 2;

    public async Task ProposeAsync(string leader, int count, string prefix = "p")
    {
        ProposalResult[] results = await Task.WhenAll(
            Enumerable.Range(0, count).Select(i => this[leader].Node.ProposeAsync(SingleServer.Command($"{prefix}{i}")).AsTask()));
        Assert.All(results, r => Assert.Null(r.Error));
    }

    /// <summary>Waits until the servers have applied the given number of commands, and asserts that the commands are identical.</summary>
    public async Task ConvergeAsync(int count, params string[] among)
    {
        string[] of = among.Length == 0 ? [.. Ids] : among;
        await Until.True(
            () => of.All(id => this[id].Machine.Applied.Count == count),
            "all servers to apply every command");
        Assert.All(of, id => Assert.Equal(this[of[0]].Machine.Applied, this[id].Machine.Applied));
    }

    public async ValueTask DisposeAsync()
    {
        Clock.Resume();
        foreach (Server server in _servers.Values) await server.Node.DisposeAsync();
        await Clock.DisposeAsync();
        _timers.Dispose();
    }

    internal sealed class Server(FakeLogStore log, FakeSnapshotStore snapshots)
    {
        public FakeLogStore Log => log;

        public FakeSnapshotStore Snapshots => snapshots;

        public FakeMachine Machine { get; } = new();

        public RaftNode Node { get; set; } = null!;

        public RaftStatus Status => Node.Status;
    }
}
