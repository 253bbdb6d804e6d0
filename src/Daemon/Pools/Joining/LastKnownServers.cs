using System.Net;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Persists the servers of this agent's cluster, which it joins if those in <c>retry_join</c> have all been replaced. The Serf snapshot
/// cannot serve for that, because a graceful leave empties it. <see cref="FormerMemberJoin"/> tries them first. Thread safe.
/// </summary>
/// <remarks>
/// The file's lines are a hash of <c>retry_join</c>, the cluster ID, and the servers' gossip addresses. It is ignored after a change of
/// <c>retry_join</c>, which may have moved the agent to another cluster.
/// </remarks>
internal sealed class LastKnownServers
{
    private readonly IMembership _lan;
    private readonly ForeignServerFilter _border;
    private readonly LineFile _file;
    private readonly string _joinHash;
    private readonly bool _hasJoinList;
    private volatile string[] _lines;

    public LastKnownServers(AgentConfig config, IMembership lan, ForeignServerFilter border, ILogger logger)
    {
        (_lan, _border, _hasJoinList) = (lan, border, config.Join.RetryLan.Count > 0);
        _joinHash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', config.Join.RetryLan))));
        _file = new LineFile(
            PoolOptions.FilePath(config, "last-servers"),
            (file, ex) => PoolLog.LastServersNotSaved(logger, file, GoErrors.Reason(ex, file)));
        _lines = _file.Read();
    }

    /// <inheritdoc cref="LineFile.Flushed"/>
    public Task Flushed => _file.Flushed;

    /// <summary>Whether <c>retry_join</c> has changed since the servers were persisted.</summary>
    public bool HasNewJoinList => _hasJoinList && _lines is [string hash, ..] && hash != _joinHash;

    /// <summary>The ID of the persisted servers' cluster; empty if there are none.</summary>
    public string Cluster => _lines is [_, string cluster, ..] ? cluster : "";

    /// <summary>The gossip addresses of the persisted servers.</summary>
    public IReadOnlyList<string> Addresses => _lines is [_, _, .. string[] addresses] ? addresses : [];

    private IEnumerable<Member> OtherServers => _lan.Members.Servers.Where(server => server.Name != _lan.Local.Name);

    /// <summary>Handles a LAN member event. Does not block.</summary>
    public void OnMemberEvent(MemberEvent change)
    {
        if (!change.Member.IsServer) return;
        // A failed server may be the one that returns.
        Member[] servers = [.. OtherServers.Where(static server => server.Status is MemberStatus.Alive or MemberStatus.Failed)];
        string? cluster = servers.Where(static server => server.Status == MemberStatus.Alive)
            .Select(static server => server.Tag(ServerTags.ClusterTag)).FirstOrDefault(static id => id.Length > 0);
        if (cluster is null) return;
        string[] lines =
        [
            _joinHash, cluster,
            .. servers.Select(static server => new IPEndPoint(server.Address, server.Port).ToString()).Order(StringComparer.Ordinal),
        ];
        if (!lines.SequenceEqual(_lines)) _file.Save(_lines = lines);
    }

    /// <summary>Joins the persisted servers unless a server is alive, and only if they still belong to the same cluster.</summary>
    /// <param name="rejoin">See <see cref="PoolJoiner.RejoinAsync"/>.</param>
    /// <returns>The number of servers that were joined.</returns>
    public async Task<int> JoinAsync(JoinAttempt rejoin, CancellationToken cancellation)
    {
        if (_lines is not [_, string cluster, .. string[] addresses] || HasNewJoinList) return 0;
        if (OtherServers.Any(static server => server.Status == MemberStatus.Alive)) return 0;
        _border.RequiredCluster = cluster;
        try
        {
            return (await rejoin(addresses, cancellation).ConfigureAwait(false)).Joined;
        }
        finally
        {
            _border.RequiredCluster = null;
        }
    }
}
