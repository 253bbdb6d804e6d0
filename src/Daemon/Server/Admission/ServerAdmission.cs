using System.Collections.Concurrent;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Server.Admission;

/// <summary>
/// Decides on the leader whether a server may be added to Raft. Adding a server of another cluster would overwrite its log.
/// <see cref="ForeignServerFilter"/> has already hidden servers that announce another cluster ID. A server that announces none is admitted
/// only if its log is empty, or if it is a former member that has not joined another cluster. Thread safe.
/// </summary>
internal sealed class ServerAdmission(
    IConsensus consensus, IMembership lan, MemberHistory history, IServerProbe probe, ServerFence fence, TimeProvider time)
{
    /// <summary>Entry 1 is the initial configuration. A server with only this entry lost the race to bootstrap and has no data.</summary>
    private const ulong BootstrapIndex = 1;

    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();

    /// <summary>The servers that were not admitted, by name.</summary>
    private readonly ConcurrentDictionary<string, Rejection> _rejected = new(StringComparer.Ordinal);

    /// <inheritdoc cref="AbsenceGuard.IsRetired"/>
    public Func<ServerTags, bool> IsRetired { get; init; } = static _ => false;

    /// <summary>Returns whether this cluster's state came from a snapshot.</summary>
    public Func<bool> IsRestored { get; init; } = static () => false;

    private ClusterConfiguration Configuration => consensus.Configuration.Configuration;

    /// <returns>Null if the server may be added, otherwise the reason for rejecting it.</returns>
    public async ValueTask<string?> AdmitAsync(ServerTags server, CancellationToken cancellation = default)
    {
        history.Record(Configuration);
        Rejection? rejection = await InspectAsync(server, cancellation);
        if (rejection is null)
        {
            _rejected.TryRemove(server.Name, out _);
        }
        else
        {
            // An established cluster still counts as established while it elects a leader or is briefly unreachable.
            _rejected.AddOrUpdate(server.Name, rejection, (_, earlier) => earlier.IsEstablished ? earlier : rejection);
        }

        UpdateFence();
        return rejection?.Error;
    }

    /// <summary>Inspects the rejected servers again, and forgets those that are no longer alive.</summary>
    /// <returns>The members that may be added now.</returns>
    public async Task<IReadOnlyList<Member>> RetryRejectedAsync(CancellationToken cancellation)
    {
        List<Member> admitted = [];
        foreach (string name in _rejected.Keys)
        {
            if (lan.Members.Find(name) is not { Status: MemberStatus.Alive } member || !ServerTags.TryRead(member, out ServerTags server))
                _rejected.TryRemove(name, out _);
            else if (await AdmitAsync(server, cancellation) is null) admitted.Add(member);
        }

        UpdateFence();
        return admitted;
    }

    private async ValueTask<Rejection?> InspectAsync(ServerTags server, CancellationToken cancellation)
    {
        if (NewerConsul.Check(server) is { } incompatible) return new Rejection(incompatible, IsEstablished: false);
        if (Configuration.Servers.Any(member => member.Id == server.Id)) return null;
        if (IsRetired(server))
        {
            return new Rejection(
                "not adding the server to Raft, because it has been stopped for longer than server_rejoin_age_max; "
                + "if it is meant to rejoin, restart it with an empty data directory",
                IsEstablished: false);
        }

        if (server.Cluster.Length > 0) return null;
        // A server that lost the race to bootstrap from the same snapshot has only the state that this cluster began with.
        if (server.RestoreChecksum.Length > 0 && server.RestoreChecksum == lan.Local.Tag(ServerTags.RestoreTag)) return null;
        using var timeout = new CancellationTokenSource(s_probeTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        RpcResult<RaftStats> stats = await probe.GetStatsAsync(server, linked.Token);
        if (stats.Error is { } statsError) return Rejection.Unverified(statsError);
        if (stats.Value.LastIndex <= BootstrapIndex) return null;
        RpcResult<string> leader = await probe.GetLeaderAsync(server, linked.Token);
        if (leader.Error is { } leaderError) return Rejection.Unverified(leaderError);
        bool hasOtherLeader = leader.Value.Length > 0 && Configuration.Servers.All(member => member.Address != leader.Value);
        if (!hasOtherLeader && history.Contains(server.Id)) return null;
        return new Rejection(
            "not adding the server to Raft, because it has Raft state of another cluster, which would be overwritten; "
            + "if this cluster has replaced it, stop and disable it; "
            + "if it is meant to join this cluster, restart it with an empty data directory",
            IsEstablished: hasOtherLeader && !IsRestored() && stats.Value.LastIndex > consensus.Status.LastLogIndex);
    }

    /// <summary>
    /// Consul's clients cannot distinguish two clusters in one pool, and send requests to both. A server that bootstrapped alone
    /// therefore yields to a working cluster with a longer log, unless it began with a snapshot and so is that cluster's successor.
    /// </summary>
    private void UpdateFence()
    {
        lock (_gate)
        {
            bool isAlone = Configuration.Servers.Count == 1;
            fence.YieldTo(isAlone ? _rejected.Where(static each => each.Value.IsEstablished).Min(static each => each.Key) : null);
        }
    }

    /// <param name="IsEstablished">The server's cluster has a leader and a longer log than this one.</param>
    private sealed record Rejection(string Error, bool IsEstablished)
    {
        public static Rejection Unverified(string error) =>
            new($"not adding the server to Raft yet, because its Raft state could not be checked: {error}", IsEstablished: false);
    }
}
