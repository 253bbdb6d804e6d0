using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>Presents the local mesh gateways to a peer as the sidecar proxies of an exported service.</summary>
internal static class SyntheticSidecars
{
    public static IEnumerable<CheckServiceNode> Create(
        ClusterState state, string service, IReadOnlyList<CheckServiceNode> gateways, string trustDomain, PeerSessionOptions options)
    {
        if (gateways.Count == 0) return [];
        ServiceConnect connect = ServiceConnect.None with { PeerMeta = CreateMeta(state, service, trustDomain, options) };
        string name = ExportedSidecars.GetName(service);
        return gateways.Select((gateway, number) => gateway with
        {
            Service = new NodeService
            {
                Kind = ServiceKinds.ConnectProxy,
                Id = $"{name}-instance-{number}",
                Service = name,
                Address = gateway.Service.Address,
                TaggedAddresses = gateway.Service.TaggedAddresses,
                Port = gateway.Service.Port,
                SocketPath = gateway.Service.SocketPath,
                Weights = gateway.Service.Weights,
                Proxy = ServiceProxy.None with { DestinationServiceName = service, DestinationServiceId = $"{service}-instance-{number}" },
                Connect = connect,
            },
        });
    }

    private static PeeringServiceMeta CreateMeta(ClusterState state, string service, string trustDomain, PeerSessionOptions options)
    {
        string datacenter = options.Datacenter;
        CompiledDiscoveryChain? chain =
            state.DiscoveryChain(new DiscoveryChainQuery(service, datacenter, datacenter, trustDomain), watches: null).Value.Chain;
        string protocol = chain?.Protocol ?? "tcp";
        // The gateway passes TCP connections through, so the caller sees the certificate of whichever target the chain selects.
        IEnumerable<SpiffeId> targets = chain is null || AppProtocols.IsHttp(protocol) ? [] : chain.Targets
            .Select(static pair => pair.Value).Where(static target => target.Peer.Length == 0)
            .Select(target => new SpiffeService(trustDomain, target.Datacenter, target.Service));
        SpiffeId[] identities = [new SpiffeService(trustDomain, datacenter, service), new SpiffeMeshGateway(trustDomain, datacenter)];
        return new PeeringServiceMeta
        {
            Sni = [PeeringNames.ExportedSni(service, options.Peering.Name, trustDomain)],
            SpiffeId = [.. identities.Union(targets).Select(static id => id.ToString())],
            Protocol = protocol,
        };
    }
}
