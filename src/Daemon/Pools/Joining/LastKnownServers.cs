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
/// cannot serve for that, because a graceful leave empties it. Thread safe.
/// </summary>
/// <remarks>
/// The file's lines are a hash of <c>retry_join</c>, the cluster ID, and the servers' gossip addresses.
/// </remarks>
internal sealed class LastKnownServers
{
    private readonly IMembership _lan;
    private readonly LineFile _file;
    private readonly string _joinHash;
    private readonly bool _hasJoinList;
    private volatile string[] _lines;

    public LastKnownServers(AgentConfig config, IMembership lan, ILogger logger)
    {
        (_lan, _hasJoinList) = (lan, config.Join.RetryLan.Count > 0);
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
    public IEnumerable<IPEndPoint> Addresses =>
        _lines.Skip(2).Select(static line => IPEndPoint.TryParse(line, out IPEndPoint? address) ? address : null).OfType<IPEndPoint>();

    /// <summary>The servers in the pool, without this agent.</summary>
    public IEnumerable<Member> OtherServers => _lan.Members.Servers.Where(server => server.Name != _lan.Local.Name);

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

    /// <summary>
    /// Returns the persisted servers' addresses. Returns none while a server is alive, or after a change of <c>retry_join</c>, which may be
    /// meant to move the agent to another cluster.
    /// </summary>
    public string[] SelectFallback() => HasNewJoinList || OtherServers.Any(RememberedCluster.IsLiveServer) ? [] : [.. _lines.Skip(2)];
}
