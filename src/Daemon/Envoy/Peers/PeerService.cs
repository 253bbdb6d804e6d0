using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Peers;

/// <summary>A service of a trusted cluster peer, as an upstream.</summary>
/// <param name="Instances">Selects the imported proxies of the service, which stand for the peer's mesh gateways.</param>
internal sealed record PeerService(TrustedPeer Peer, InstancesQuery Instances, PeerConnectInfo Connect)
{
    /// <summary>Names the service in stat prefixes and virtual hosts.</summary>
    public string Label => $"{Instances.Service}.default.{Peer.Name}";

    public string ClusterName => $"{Label}.external.{Peer.TrustDomain}";

    /// <returns>Null while data is loading, and if the peer is not trusted.</returns>
    public static PeerService? Load(IMeshSnapshot snapshot, string service, string peerName, out bool isLoading)
    {
        TrustedPeers? trusted = snapshot.Get(new TrustedPeersQuery(new TrustBundleQuery(peerName.ToLowerInvariant())));
        isLoading = trusted is null;

        // The instances are read only with a bundle, because a server that does not know peers would return the local ones.
        if (trusted?.Items is not [var peer]) return null;
        var instances = new InstancesQuery(service, snapshot.Agent.Datacenter, Connect: true) { Peer = peer.Name };
        PeerConnectInfo? connect = snapshot.Get(new PeerConnectQuery(instances, peer.TrustDomain));
        isLoading = connect is null;
        return connect is null ? null : new PeerService(peer, instances, connect);
    }

    /// <summary>Returns a discovery chain in which the targets of trusted peers have the names of their clusters.</summary>
    /// <returns>Null if the query has no value, and while the data of a peer is loading.</returns>
    public static CompiledDiscoveryChain? LoadChain(IMeshSnapshot snapshot, ChainQuery query)
    {
        CompiledDiscoveryChain? chain = snapshot.Get(query);
        if (chain is null || chain.Targets.All(static pair => pair.Value.Peer.Length == 0)) return chain;

        bool isComplete = true;
        var targets = SortedMap<DiscoveryTarget>.Create([.. chain.Targets.Select(pair => KeyValuePair.Create(pair.Key, Name(pair.Value)))]);
        return isComplete ? chain with { Targets = targets } : null;

        DiscoveryTarget Name(DiscoveryTarget target)
        {
            if (target.Peer.Length == 0) return target;
            PeerService? service = Load(snapshot, target.Service, target.Peer, out bool isLoading);
            isComplete &= !isLoading;
            return target with { Name = service?.ClusterName ?? "" };
        }
    }
}

/// <summary>How to connect to a peer's service. The members are empty while the peer has no mesh gateway for the service.</summary>
/// <param name="Identities">The SPIFFE IDs of the service and of the peer's gateways.</param>
internal sealed record PeerConnectInfo(string Sni, ValueList<string> Identities, string Protocol);

/// <summary>Reads the <c>PeerMeta</c> of imported proxies, so that a change of their health or addresses regenerates no cluster.</summary>
internal sealed record PeerConnectQuery(InstancesQuery Instances, string TrustDomain) : DerivedQuery<PeerConnectInfo>
{
    private const int SniLengthMax = 255;

    public override PeerConnectInfo? Compute(IMeshSnapshot snapshot)
    {
        if (snapshot.IsLoading(Instances)) return null;
        foreach (CheckServiceNode instance in snapshot.Get(Instances) ?? [])
        {
            if (instance.Service.Connect.PeerMeta is not { Sni: [var sni, ..] } meta) continue;
            if (IsValidSni(sni)) return new PeerConnectInfo(sni, new(meta.SpiffeId ?? []), meta.Protocol.ToLowerInvariant());
            snapshot.Warn($"ignoring the SNI of {Instances.Service} from the peer {Instances.Peer}, which is not in its trust domain");
        }

        return new PeerConnectInfo(Sni: "", new([]), Protocol: "");
    }

    /// <summary>Mesh gateways select a cluster by SNI, so a peer must not be able to name a local service or another peer's.</summary>
    private bool IsValidSni(string sni) =>
        sni.Length <= SniLengthMax && sni.EndsWith($".external.{TrustDomain}", StringComparison.Ordinal)
        && sni.All(static character => character is >= ' ' and <= '~');
}

/// <summary>
/// The virtual IP that the local servers assigned to a peer's service. Other tagged addresses are the peer's choice, and would let it
/// capture the connections to any address.
/// </summary>
internal sealed record PeerVirtualIpsQuery(InstancesQuery Instances) : DerivedQuery<ValueList<string>>
{
    public override ValueList<string> Compute(IMeshSnapshot snapshot) => new(
        (snapshot.Get(Instances) ?? []).SelectMany(static instance => instance.Service.TaggedAddresses ?? SortedMap<ServiceAddress>.Empty)
        .Where(static tagged => tagged.Key == VirtualIpTags.Own).Select(static tagged => tagged.Value.Address).Distinct());
}
