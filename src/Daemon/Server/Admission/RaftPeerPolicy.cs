using System.Net;
using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Transport;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Admission;

/// <summary>
/// Decides whose Raft requests this server accepts, so that the leader of another cluster cannot overwrite its log. Consul's servers
/// send no cluster ID. Once this server has one, it accepts such a peer only if the peer is in its own configuration or in that of
/// another member, which covers a leader that was added while this server was down. Thread safe.
/// </summary>
/// <param name="requiredLevel">Returns the state level that a peer must support.</param>
/// <param name="consensus">A function, because the Raft node is created after its transport.</param>
/// <param name="isRestored">Whether the log may begin with a user's snapshot, which needs protection before the cluster has an ID.</param>
internal sealed class RaftPeerPolicy(
    ClusterIdentity cluster, ServerFence fence, Func<int> requiredLevel, Func<IConsensus> consensus, ServerLookup servers,
    IServerProbe probe, TimeProvider time, bool isRestored = false) : IRaftPeerPolicy
{
    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The addresses that other members last reported as their peers.</summary>
    private volatile string[] _confirmed = [];
    private int _hasUnknownPeer;
    private int _isExcluded;

    /// <summary>Raised when <see cref="ConfirmPeersAsync"/> has work to do.</summary>
    public event Action? UnknownPeerSeen;

    /// <summary>
    /// Raised once if a newer Consul cluster has added this server, which has neither Raft data nor a snapshot to restore. The server can
    /// never serve there, but client agents send it RPCs while it is in the gossip pool. Handlers must not block.
    /// </summary>
    public event Action? Excluded;

    public string Cluster => cluster.Id;

    public string? FenceReason => fence.Reason;

    public int Level => StateFeature.SupportedLevel;

    public int RequiredLevel => requiredLevel();

    public string? CheckUnidentifiedPeer(string address)
    {
        ServerTags? peer = servers.ByAddress(address);
        IReadOnlyList<RaftServer> members = consensus().Configuration.Configuration.Servers;
        bool isOpen = cluster.Id.Length == 0 && !(isRestored && members.Count > 0);
        if (isOpen || _confirmed.Contains(address)) return null;
        if (members.Any(member => member.Address == address || member.Id == peer?.Id)) return null;
        // While this server has a leader, its configuration is current.
        if (consensus().Status.LeaderAddress.Length == 0 && Interlocked.Exchange(ref _hasUnknownPeer, 1) == 0) UnknownPeerSeen?.Invoke();
        return $"{address} is not a known member of this cluster";
    }

    /// <remarks>Only gossip reports a Consul server's version, and a leader usually connects before it has.</remarks>
    public string? CheckPeerVersion(string address)
    {
        if (servers.ByAddress(address) is not { } peer) return $"the version of {address} is unknown until it is in the gossip pool";
        if (NewerConsul.Check(peer) is not { } incompatible) return null;
        bool isEmpty = !isRestored && consensus().Status is { LastLogIndex: 0, LastSnapshotIndex: 0 };
        if (isEmpty && Interlocked.Exchange(ref _isExcluded, 1) == 0) Excluded?.Invoke();
        return incompatible;
    }

    /// <summary>
    /// Returns whether a server in the Raft configuration has this IP address, either there or, if it has moved, in the gossip pool. A
    /// new server has no configuration when its leader first connects, so it accepts any server in the pool.
    /// </summary>
    public bool IsMemberAddress(IPAddress address)
    {
        IReadOnlyList<RaftServer> members = consensus().Configuration.Configuration.Servers;
        foreach (RaftServer member in members)
        {
            if (address.Equals(servers.ById(member.Id)?.Address.Address)) return true;
            if (IPEndPoint.TryParse(member.Address, out IPEndPoint? configured) && address.Equals(configured.Address)) return true;
        }

        return members.Count == 0 && servers.All.Any(server => address.Equals(server.Address.Address));
    }

    public void OnOtherCluster(string id) => cluster.Known.Observe(id);

    /// <summary>Queries the other members for their configurations, if an unknown peer was rejected since the last call.</summary>
    public async Task ConfirmPeersAsync(CancellationToken cancellation)
    {
        if (Interlocked.Exchange(ref _hasUnknownPeer, 0) == 0) return;
        using var timeout = new CancellationTokenSource(s_probeTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        RpcResult<IReadOnlyList<string>>[] replies = await Task.WhenAll(consensus().Configuration.Configuration.Servers
            .Select(member => servers.ById(member.Id)).OfType<ServerTags>()
            .Select(member => probe.GetPeersAsync(member, linked.Token).AsTask()));
        // A member that does not respond confirms nothing. The peer's next attempt is rejected, logged and checked again.
        _confirmed = [.. replies.Where(static reply => reply.Error is null).SelectMany(static reply => reply.Value).Distinct()];
    }
}
