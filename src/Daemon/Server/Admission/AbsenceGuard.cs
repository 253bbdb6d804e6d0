using System.Globalization;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.Server.Admission;

/// <summary>
/// Enforces the default <c>server_rejoin_age_max</c>. A voter that has been stopped for longer cannot tell whether it was retired or the
/// whole cluster was down. It starts, announces when it last ran, and is fenced while a running cluster does not list it. The leader of
/// that cluster adds it only if the cluster was down for most of that time too.
/// </summary>
internal sealed class AbsenceGuard : IAsyncDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(3);

    private readonly ServerContext _server;
    private readonly LastSeenFile _lastSeen;
    private readonly BackgroundTask _task;
    private readonly DateTimeOffset _startedAt;

    /// <summary>When this server last ran, if that was longer than the limit before its start.</summary>
    private readonly DateTimeOffset? _stoppedAt;

    private Action<string> _announce = static _ => { };

    public AbsenceGuard(ServerContext server)
    {
        (_server, _startedAt) = (server, server.Time.GetUtcNow());
        _task = new BackgroundTask("absence guard", server.Time, server.Logger);
        _lastSeen = new LastSeenFile(server.Config, server.Time, server.Logger);
        // A read replica changes no quorum, and an empty log is not outdated.
        bool isExempt = server.Config.Server.ReadReplica || server.Raft.Storage.IsEmpty;
        _stoppedAt = isExempt ? null : LastSeenFile.ReadIfTooOld(server.Config, server.Time);
        if (_stoppedAt is null) _lastSeen.Start();
        else Fence("is checking whether its cluster has continued without it");
    }

    /// <summary>Call before the pools start.</summary>
    public void AnnounceIn(GossipPools pools)
    {
        _announce = value => pools.SetTag(ServerTags.LastSeenTag, value);
        if (_stoppedAt is { } stoppedAt) _announce(stoppedAt.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture));
    }

    /// <param name="firstJoin">See <see cref="ClusterJoin.FirstLanAttempt"/>.</param>
    public void Start(Task firstJoin)
    {
        if (_stoppedAt is not null) _task.StartOnThreadPool(stop => RunAsync(firstJoin, stop));
    }

    /// <summary>Returns whether this cluster has run for longer than the limit since another server last ran.</summary>
    public bool IsRetired(ServerTags other)
    {
        if (other.LastSeen is not { } lastSeen) return false;
        TimeSpan missed = _server.Time.GetUtcNow() - lastSeen;
        if (_stoppedAt is { } stoppedAt) missed -= _startedAt - (stoppedAt > lastSeen ? stoppedAt : lastSeen);
        return missed > ApiVersion.V121.DefaultRejoinAgeMax;
    }

    public async ValueTask DisposeAsync()
    {
        await _task.StopAsync();
        await _lastSeen.DisposeAsync();
    }

    /// <summary>Leaves the file unchanged until this server has a leader, so that a restart does not bypass the check.</summary>
    private async Task RunAsync(Task firstJoin, CancellationToken stop)
    {
        await firstJoin.WaitAsync(stop);
        while (true)
        {
            bool[] results = await Task.WhenAll(_server.Agent.Lan.Members.Servers.Select(each => ExcludesAsync(each, stop)));
            bool isExcluded = results.Contains(true);
            Fence(!isExcluded ? null : "is no longer a member of the running cluster, so it rejects requests; stop it, and only to add "
                + $"it again, move the {_server.Raft.Storage.DirectoryName} directory out of its data directory and start it");
            if (!isExcluded && _server.Consensus.Status.LeaderAddress.Length > 0) break;
            await Task.Delay(s_interval, _server.Time, stop);
        }

        _lastSeen.Start();
        _announce("");
    }

    /// <summary>Returns whether the member is a server with a leader, and with a Raft configuration that lacks this server.</summary>
    private async Task<bool> ExcludesAsync(Member member, CancellationToken stop)
    {
        if (member.Status != MemberStatus.Alive || member.Name == _server.NodeName || !ServerTags.TryRead(member, out ServerTags other)
            || !ServerTags.TryRead(_server.Agent.Lan.Local, out ServerTags self))
        {
            return false;
        }

        using var timeout = new TimeoutSource(s_probeTimeout, _server.Time, stop);
        ServerProbe probe = _server.Network.Probe;
        return await probe.GetLeaderAsync(other, timeout.Token) is { Error: null, Value.Length: > 0 }
            && await probe.GetPeersAsync(other, timeout.Token) is { Error: null } peers
            && !peers.Value.Contains(ServerLookup.AddressText(self.Address));
    }

    /// <param name="state">Null to lift the fence.</param>
    private void Fence(string? state) => _server.Raft.Fence.SetAbsence(
        state is null ? null : $"last ran at {_stoppedAt:u}, longer ago than server_rejoin_age_max, and {state}");
}
