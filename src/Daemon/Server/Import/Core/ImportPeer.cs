using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.Server.Import.Core;

/// <summary>Another server of the LAN pool, as gossip last reported it. The report may be outdated.</summary>
/// <param name="Tag">Null for Consul, and for a server that has not started on Consul's data.</param>
/// <param name="Cluster">The cluster ID; empty if the server has none.</param>
internal sealed record ImportPeer(string Id, string Name, bool IsAlive, bool IsConsul, ImportTag? Tag, string Cluster)
{
    /// <summary>Whether the server runs a Consul version that can share a Raft cluster with Consul.Fast.</summary>
    public bool IsCompatibleConsul { get; init; }

    /// <summary>Whether the server runs on Consul's data, and has taken part in no import.</summary>
    public bool IsWaiting => IsAlive && Tag?.Role is ImportRole.Candidate or ImportRole.Observer;
}
