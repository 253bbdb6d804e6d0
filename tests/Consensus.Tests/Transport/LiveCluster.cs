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

    /// <summary>Uses the longest permitted lease, so that a stall of the machine does not depose the leader.</summary>
    private LiveCluster(RaftTimings timings) => _timings = timings with { LeaderLease = timings.Heartbeat };

    public TimerWheel Timers { get; } = new();

    public ICollection<LiveServer> Servers => _servers.Values;

    public LiveServer Leader => _servers.Values.Single(static server => server.IsLeader);

    public static Task<LiveCluster> StartAsync(params string[] ids) => StartAsync(2, ids);

    public static Task<LiveCluster> StartAsync(int multiplier, params string[] ids) => StartAsync(multiplier, tls: null, ids);

    public static async Task<LiveCluster> StartAsync(int multiplier, TlsSource? tls, params string[] ids)
    {
        LiveCluster cluster = new(RaftTimings.ForMultiplier(multiplier));
        foreach (string id in ids)
        {
            cluster._servers[id] = new LiveServer(
                id, cluster.Timers, cluster.GetAddress, timings: cluster._timings, ip: Loopback.PrivateAddress(), tls: tls);
        }

        ClusterConfiguration configuration = new([.. cluster._servers.Values.Select(static server => server.Server)]);
        foreach (LiveServer server in cluster._servers.Values) await server.Node.StartAsync(configuration);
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
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (LiveServer server in _servers.Values) await server.DisposeAsync();
        Timers.Dispose();
    }

    private string Describe() =>
        string.Join(", ", _servers.Values.Select(static server => $"{server.Machine.Applied.Count} {server.Node.Status}"));

    private string? GetAddress(string id) => _servers.TryGetValue(id, out LiveServer? server) ? server.Port.Address : null;
}
