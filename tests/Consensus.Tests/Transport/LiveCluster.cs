using System.Collections.Concurrent;
using Consul.Fast.Consensus.Tests.Fakes;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Consensus.Tests.Transport;

/// <summary>In-process servers that communicate over real connections.</summary>
internal sealed class LiveCluster : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, LiveServer> _servers = new();
    private readonly RaftTimings _timings;
    private readonly RaftClock? _clock;

    private LiveCluster(int multiplier, RaftClock? clock)
    {
        RaftTimings timings = RaftTimings.ForMultiplier(multiplier);
        _timings = timings with { LeaderLease = timings.Heartbeat };
        _clock = clock;
        Timers = new TimerWheel(clock?.Time);
    }

    public TimerWheel Timers { get; }

    public ICollection<LiveServer> Servers => _servers.Values;

    public LiveServer Leader => _servers.Values.Single(static server => server.IsLeader);

    /// <summary>Starts a cluster in virtual time.</summary>
    public static Task<LiveCluster> StartAsync(params string[] ids) => StartAsync(new LiveCluster(1, new RaftClock()), tls: null, ids);

    /// <summary>Starts a cluster with real timeouts, which a stall of the machine can exceed. Not for the default suite.</summary>
    public static Task<LiveCluster> StartInRealTimeAsync(int multiplier, TlsSource? tls, params string[] ids) =>
        StartAsync(new LiveCluster(multiplier, clock: null), tls, ids);

    private static async Task<LiveCluster> StartAsync(LiveCluster cluster, TlsSource? tls, string[] ids)
    {
        foreach (string id in ids)
        {
            cluster._servers[id] = new LiveServer(
                id, cluster.Timers, cluster.GetAddress, timings: cluster._timings, ip: Loopback.PrivateAddress(), tls: tls);
        }

        ClusterConfiguration configuration = new([.. cluster._servers.Values.Select(static server => server.Server)]);
        foreach (LiveServer server in cluster._servers.Values) await server.Node.StartAsync(configuration);
        foreach (string id in ids) cluster._clock?.Follow(id, cluster[id].Node);
        await cluster.LeaderAsync();
        return cluster;
    }

    public LiveServer this[string id] => _servers[id];

    public LiveServer[] Others(LiveServer server) => [.. _servers.Values.Where(other => other != server)];

    /// <summary>Waits for a leader that has committed in its term.</summary>
    public async Task<LiveServer> LeaderAsync()
    {
        await Until.True(
            () => _servers.Values.Count(static server => server.IsLeader && server.Node.Status.CommitIndex >= 2) == 1, "a leader");
        return Leader;
    }

    public async Task WriteAsync(int from, int count)
    {
        LiveServer leader = Leader;
        ProposalResult[] results = await Task.WhenAll(
            Enumerable.Range(from, count).Select(i => leader.Node.ProposeAsync(SingleServer.Command($"p{i}")).AsTask()));
        Assert.All(results, static result => Assert.Null(result.Error));
    }

    public async Task ConvergeAsync(int count)
    {
        await Until.True(
            () => _servers.Values.All(server => server.Machine.Applied.Count == count),
            () => $"{count} applied everywhere: {Describe()}");
        IReadOnlyList<string> applied = _servers.Values.First().Machine.Applied;
        Assert.All(_servers.Values, server => Assert.Equal(applied, server.Machine.Applied));
    }

    public async Task StopAsync(LiveServer server)
    {
        _servers.TryRemove(server.Id, out _);
        await server.DisposeAsync();
    }

    /// <summary>Restarts a stopped server with its existing stores, or with empty ones.</summary>
    public async Task<LiveServer> RestartAsync(LiveServer stopped, bool wiped = false, bool elsewhere = false)
    {
        LiveServer server = new(
            stopped.Id, Timers, GetAddress, wiped ? null : stopped.Log, wiped ? null : stopped.Snapshots, elsewhere ? 0 : stopped.Port.Port,
            timings: _timings, ip: elsewhere ? Loopback.PrivateAddress() : stopped.Port.Ip);
        _servers[server.Id] = server;
        await server.Node.StartAsync();
        _clock?.Follow(server.Id, server.Node);
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (LiveServer server in _servers.Values) await server.DisposeAsync();
        if (_clock is not null) await _clock.DisposeAsync();
        Timers.Dispose();
    }

    private string Describe() =>
        string.Join(", ", _servers.Values.Select(static server => $"{server.Machine.Applied.Count} {server.Node.Status}"));

    private string? GetAddress(string id) => _servers.TryGetValue(id, out LiveServer? server) ? server.Port.Address : null;
}
