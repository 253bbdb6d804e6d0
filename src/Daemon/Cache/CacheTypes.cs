using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache;

/// <summary>The agent cache's types, under Consul's names.</summary>
internal static class CacheTypes
{
    public static readonly CacheType<DcSpecificRequest, IReadOnlyList<ServiceTags>> CatalogListServices = new(
        CacheRules.Refreshed("catalog-list-services") with { IsDiscovery = true }, CatalogMethods.ListServices, CacheKeys.ForDatacenter);

    public static readonly CacheType<ServiceSpecificRequest, IReadOnlyList<ServiceInstance>> CatalogServices = new(
        CacheRules.Refreshed("catalog-services") with { IsDiscovery = true }, CatalogMethods.ServiceNodes, CacheKeys.ForService);

    public static readonly CacheType<ServiceSpecificRequest, IReadOnlyList<CheckServiceNode>> HealthServices = new(
        CacheRules.Refreshed("health-services") with { IsDiscovery = true }, HealthMethods.ServiceNodes, CacheKeys.ForService);

    /// <summary>Only datacenter groups use this type, which Consul lacks.</summary>
    public static readonly CacheType<ChecksInStateRequest, IReadOnlyList<HealthCheck>> HealthChecks = new(
        CacheRules.Refreshed("health-checks"), HealthMethods.ChecksInState, CacheKeys.ForState);

    public static readonly CacheType<DatacentersRequest, IReadOnlyList<string>> CatalogDatacenters = new(
        CacheRules.Simple("catalog-datacenters") with { IsPublic = true }, CatalogMethods.ListDatacenters, CacheKeys.ForAll);

    public static readonly CacheType<NodeSpecificRequest, NodeServiceList> NodeServices = new(
        CacheRules.Refreshed("node-services"), CatalogMethods.NodeServiceList, CacheKeys.ForNode);

    public static readonly CacheType<DcSpecificRequest, IndexedCARoots> ConnectCaRoots = new(
        CacheRules.Refreshed("connect-ca-root") with { IsPublic = true }, ConnectCaMethods.Roots, CacheKeys.ForDatacenter);

    public static readonly CacheType<DiscoveryChainRequest, CompiledDiscoveryChain?> DiscoveryChain = new(
        CacheRules.Refreshed("compiled-discovery-chain"), DiscoveryChainMethods.Get, CacheKeys.ForChain);

    public static readonly CacheType<ServiceConfigRequest, ServiceConfigResponse> ServiceConfig = new(
        CacheRules.Refreshed("resolved-service-config"), ConfigEntryMethods.ResolveServiceConfig, CacheKeys.ForServiceConfig);

    public static readonly CacheType<PreparedQueryExecuteRequest, PreparedQueryExecuteResponse> PreparedQuery = new(
        CacheRules.Simple("prepared-query") with { ExpiresByDefault = true }, PreparedQueryMethods.Execute, CacheKeys.ForQuery)
    {
        IsDeleted = PreparedQueryMethods.IsNotFound,
    };

    public static readonly CacheType<IntentionQueryRequest, IndexedIntentionMatches> IntentionMatch = new(
        CacheRules.Refreshed("intention-match"), IntentionMethods.Match, CacheKeys.ForIntentions);

    public static readonly CacheType<ServiceSpecificRequest, IReadOnlyList<ServiceName>> IntentionUpstreams = new(
        CacheRules.Refreshed("intention-upstreams"), MeshViewMethods.IntentionUpstreams, CacheKeys.ForExactService);

    public static readonly CacheType<ServiceSpecificRequest, IReadOnlyList<ServiceName>> IntentionDestinations = new(
        CacheRules.Refreshed("intention-upstreams-destination"), MeshViewMethods.IntentionUpstreamsDestination, CacheKeys.ForExactService);

    /// <summary>The key omits the kind of the gateways, because only terminating gateways are requested.</summary>
    public static readonly CacheType<ServiceSpecificRequest, IReadOnlyList<CheckServiceNode>> ServiceGateways = new(
        CacheRules.Refreshed("service-gateways"), MeshViewMethods.ServiceGateways, CacheKeys.ForExactService);

    public static readonly CacheType<ServiceSpecificRequest, IReadOnlyList<GatewayService>> GatewayServices = new(
        CacheRules.Refreshed("gateway-services"), MeshViewMethods.GatewayServices, CacheKeys.ForExactService);

    public static readonly CacheType<DcSpecificRequest, IReadOnlyList<ServiceName>> ServiceNames = new(
        CacheRules.Refreshed("catalog-services-list"), CatalogMethods.ServiceList, CacheKeys.ForDatacenter);

    public static readonly CacheType<DcSpecificRequest, IReadOnlyList<PeeredServiceName>> PeeredUpstreams = new(
        CacheRules.Refreshed("peered-upstreams"), MeshViewMethods.PeeredUpstreams, CacheKeys.ForDatacenter);

    public static readonly CacheType<DcSpecificRequest, IndexedExportedServiceList> ExportedPeeredServices = new(
        CacheRules.Refreshed("exported-peered-services"), MeshViewMethods.ExportedPeeredServices, CacheKeys.ForDatacenter);

    public static readonly CacheType<PeeringReadRequest, PeeringTrustBundle?> TrustBundle = new(
        CacheRules.Refreshed("peer-trust-bundle"), PeeringMethods.TrustBundleRead,
        static (type, datacenter, request) => new CacheKey(type, datacenter, request.Token, request.Name, ""));

    public static readonly CacheType<ServiceSpecificRequest, IReadOnlyList<PeeringTrustBundle>> TrustBundles = new(
        CacheRules.Refreshed("trust-bundles"), PeeringMethods.TrustBundlesByService, CacheKeys.ForExactService);

    public static readonly CacheType<DcSpecificRequest, IReadOnlyList<ClusterPeering>> Peerings = new(
        CacheRules.Refreshed("peers"), PeeringMethods.List, CacheKeys.ForDatacenter);

    public static readonly CacheType<ServiceDumpRequest, IndexedNodesWithGateways> ServiceDump = new(
        CacheRules.Refreshed("service-dump"), InternalMethods.ServiceDump, CacheKeys.ForServiceKind);

    public static readonly CacheType<DcSpecificRequest, DatacenterIndexedCheckServiceNodes> FederatedGateways = new(
        CacheRules.Refreshed("federation-state-list-mesh-gateways"), FederationMethods.ListMeshGateways, CacheKeys.ForDatacenter);

    public static readonly CacheType<ConfigEntryQuery, IConfigEntry?> ConfigEntry = new(
        CacheRules.Refreshed("config-entry"), ConfigEntryMethods.Get, CacheKeys.ForConfigEntry);

    public static readonly CacheType<ConfigEntryQuery, ConfigEntryList> ConfigEntries = new(
        CacheRules.Refreshed("config-entries"), ConfigEntryMethods.List, CacheKeys.ForConfigEntry);
}
