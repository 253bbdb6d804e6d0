using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Gateways;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Sidecar;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Xds.Watches.Core;

/// <summary>
/// Decides which values a server loads and encodes once, for all tokens that may read the complete value. Each dataplane has its own
/// token, so one endpoint change would otherwise cost a query and an encoding per stream.
/// </summary>
internal static class SharedReads
{
    /// <summary>Returns whether a token with these permissions would get the same value as <see cref="MeshReader.Server"/>.</summary>
    /// <param name="datacenter">The local datacenter. Any other datacenter authorizes the token itself.</param>
    public static bool Allows(Authorizer token, MeshQuery query, string datacenter) => query switch
    {
        ChainQuery chain => token.MayRead(AccessResource.Service, chain.Service),
        IntentionsQuery intentions => token.MayRead(AccessResource.Intention, intentions.Service),
        ConsumerBundlesQuery bundles => token.MayWrite(AccessResource.Service, bundles.Service),
        TrustBundleQuery or ImportedServicesQuery => token.MayWriteAny(AccessResource.Service),
        ConfigEntriesQuery { Name.Length: > 0 } entry => ConfigEntryAuthorization.MayRead(token, entry.Kind, entry.Name),
        _ => token.ReadsCatalog && IsCatalogOnly(query, datacenter),
    };

    /// <summary>
    /// Returns whether a query needs no more than read access to all services and nodes of this datacenter, which includes its imports.
    /// The graph fails a derived query of this list that reads a query outside it.
    /// </summary>
    public static bool IsCatalogOnly(MeshQuery query, string datacenter) => query switch
    {
        ChainAssignmentQuery assignment => assignment.Targets.All(target => target.Datacenter == datacenter),
        ActiveTargetQuery active => active.Targets.All(target => target.Datacenter == datacenter),
        InstancesQuery instances => instances.Datacenter == datacenter,
        MeshGatewaysQuery gateways => gateways.Datacenter == datacenter,
        VirtualIpsQuery addresses => addresses.Datacenter == datacenter,
        DialedInstancesQuery dialed => dialed.Instances.Datacenter == datacenter,
        PeerGatewaysTarget or GatewayAssignmentQuery { Target: PeerGatewaysTarget } or PeerConnectQuery or PeerVirtualIpsQuery => true,
        AllowedUpstreamsQuery or AllowedDestinationsQuery or DestinationGatewaysQuery or DestinationAssignmentQuery => true,
        _ => false,
    };
}
