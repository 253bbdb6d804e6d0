using System.Threading.Channels;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server.Admission;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>Queries a server for the addresses of its Raft peers. Returns promptly when canceled.</summary>
internal delegate ValueTask<RpcResult<IReadOnlyList<string>>> PeersCall(ServerTags server, CancellationToken cancellation);

/// <param name="Expect">The number of voters needed to bootstrap the cluster.</param>
/// <param name="Datacenter">The local datacenter.</param>
/// <param name="IsReadReplica">Whether this server is a non-voter.</param>
internal sealed record BootstrapSettings(int Expect, string Datacenter, bool IsReadReplica = false);

/// <summary>
/// Bootstraps a cluster once the LAN pool contains the expected number of servers. If one of them already belongs to a cluster, that
/// cluster's leader adds this server instead. Stops permanently in either case. Thread safe.
/// </summary>
/// <param name="hasState">Returns whether Raft has any state, on disk or in memory.</param>
/// <param name="bootstrap">Gives Raft its initial configuration. Returns the error, or null on success.</param>
internal sealed class Bootstrapper(
    BootstrapSettings settings,
    IMembership pool,
    Func<bool> hasState,
    PeersCall getPeers,
    Func<ClusterConfiguration, ValueTask<string?>> bootstrap,
    TimeProvider time,
    ILogger logger) : IAsyncDisposable
{
    /// <summary>The number of attempts to query an unresponsive server. The backoff doubles after each attempt.</summary>
    private const int Attempts = 6;

    private static readonly TimeSpan InitialBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BackoffMax = TimeSpan.FromSeconds(32);

    /// <summary>The timeout for a single attempt.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(10);

    private readonly Channel<bool> _updates =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly BackgroundTask _task = new("cluster bootstrap", time, logger);

    /// <summary>Returns whether a server stands for data that a new, empty cluster must not replace while that server is alive.</summary>
    public static bool IsBlockedBy(ServerTags server) =>
        NewerConsul.Check(server) is not null || (server.Import is not null && server.Cluster.Length == 0);

    /// <summary>Starts the bootstrap loop, beginning with the pool's current members.</summary>
    /// <param name="firstJoin">See <see cref="ClusterJoin.FirstLanAttempt"/>; null if there is nothing to join.</param>
    public void Start(Task? firstJoin = null) => _task.Start([stop => RunAsync(firstJoin ?? Task.CompletedTask, stop)]);

    /// <summary>Signals that a server has joined the pool or was updated. Does not block.</summary>
    public void OnServerUpdate() => _updates.Writer.TryWrite(true);

    public ValueTask DisposeAsync() => _task.StopAsync();

    /// <summary>Begins with an attempt, so that a restart does not wait for a pool event that the failed run consumed.</summary>
    private async Task RunAsync(Task firstJoin, CancellationToken stop)
    {
        // Empty servers may find each other before they reach a running cluster that is also among their join addresses.
        if (!hasState()) await firstJoin.WaitAsync(stop);
        OnServerUpdate();
        do
        {
            await _updates.Reader.ReadAsync(stop);
        }
        while (!await TryFinishAsync(stop));
        _updates.Writer.TryComplete();
    }

    /// <summary>Attempts to bootstrap. Returns true if no further attempts are needed.</summary>
    private async ValueTask<bool> TryFinishAsync(CancellationToken stop)
    {
        if (hasState())
        {
            BootstrapLog.DataFound(logger);
            return true;
        }

        if (settings.IsReadReplica)
        {
            BootstrapLog.ReadReplica(logger);
            return false;
        }

        if (Candidates() is not { } servers || !HasExpectedVoters(servers)) return false;
        List<ServerTags> empty = [];
        foreach (ServerTags server in servers)
        {
            bool? hasPeers = server.Cluster.Length > 0 ? true : await HasPeersAsync(server, stop);
            if (hasPeers == false) empty.Add(server);
            if (hasPeers != true) continue;
            BootstrapLog.PeersFound(logger, server.Name);
            return true;
        }

        // A server that did not respond may have the log of another cluster, which a new cluster would overwrite.
        if (!HasExpectedVoters(empty))
        {
            OnServerUpdate();
            return false;
        }

        await BootstrapAsync(empty);
        return true;
    }

    private bool HasExpectedVoters(List<ServerTags> servers) => servers.Count(static server => !server.ReadReplica) >= settings.Expect;

    /// <summary>Returns the servers in the pool, or null if one of them has conflicting settings or blocks a new cluster.</summary>
    private List<ServerTags>? Candidates()
    {
        var servers = new List<ServerTags>();
        foreach (Member member in pool.Members.Servers)
        {
            if (!ServerTags.TryRead(member, out ServerTags server)) continue;
            if (server.Datacenter != settings.Datacenter)
            {
                BootstrapLog.OtherDatacenter(logger, member.Name);
                continue;
            }

            // While that server is alive, a new cluster would compete with its cluster for the clients.
            if (IsBlockedBy(server))
            {
                if (member.Status == MemberStatus.Alive) return null;
                continue;
            }

            // A server with a snapshot to restore must not become a member of an empty cluster.
            if (server.RestoreChecksum.Length > 0 && server.Cluster.Length == 0) continue;

            // A server that already has a cluster cannot bootstrap another: its leader will add this server.
            if (server.Cluster.Length > 0 && member.Status != MemberStatus.Alive) continue;
            if (server.Expect != 0 && server.Expect != settings.Expect)
            {
                BootstrapLog.OtherExpectation(logger, member.Name);
                return null;
            }

            if (server.Bootstrap)
            {
                BootstrapLog.BootstrapMode(logger, member.Name);
                return null;
            }

            servers.Add(server);
        }

        return servers;
    }

    /// <summary>Returns whether the server has Raft peers, or null if it does not respond to any attempt.</summary>
    private async ValueTask<bool?> HasPeersAsync(ServerTags server, CancellationToken stop)
    {
        var backoff = new Backoff(InitialBackoff, BackoffMax);
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            RpcResult<IReadOnlyList<string>> result = await QueryAsync(server, stop);
            if (result.Error is not { } error) return result.Value.Count > 0;
            TimeSpan delay = backoff.Next();
            BootstrapLog.NoReply(logger, server.Name, GoDuration.Format(delay), error);
            await Task.Delay(delay, time, stop);
        }

        return null;
    }

    private async ValueTask<RpcResult<IReadOnlyList<string>>> QueryAsync(ServerTags server, CancellationToken stop)
    {
        using var limit = new CancellationTokenSource(ResponseTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, limit.Token);
        return await getPeers(server, either.Token);
    }

    private async ValueTask BootstrapAsync(List<ServerTags> servers)
    {
        RaftServer[] peers =
        [
            .. servers.Select(static server => new RaftServer(
                server.ReadReplica ? Suffrage.NonVoter : Suffrage.Voter, server.Id, ServerLookup.AddressText(server.Address))),
        ];
        BootstrapLog.Bootstrapping(logger, string.Join(',', peers.Select(static peer => peer.Address)));
        if (await bootstrap(new ClusterConfiguration(peers)) is { } error) BootstrapLog.BootstrapFailed(logger, error);
    }
}
