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
        CacheRules.Refreshed("catalog-list-services") with { IsDiscovery = true }, CatalogMethods.ListServices, CacheKeys.OfDatacenter);

    public static readonly CacheType<ServiceSpecificRequest, IReadOnlyList<ServiceInstance>> CatalogServices = new(
        CacheRules.Refreshed("catalog-services") with { IsDiscovery = true }, CatalogMethods.ServiceNodes, CacheKeys.OfService);

    public static readonly CacheType<ServiceSpecificRequest, IReadOnlyList<CheckServiceNode>> HealthServices = new(
        CacheRules.Refreshed("health-services") with { IsDiscovery = true }, HealthMethods.ServiceNodes, CacheKeys.OfService);

    public static readonly CacheType<DatacentersRequest, IReadOnlyList<string>> CatalogDatacenters = new(
        CacheRules.Simple("catalog-datacenters") with { IsPublic = true }, CatalogMethods.ListDatacenters, CacheKeys.OfAll);

    public static readonly CacheType<NodeSpecificRequest, NodeServiceList> NodeServices = new(
        CacheRules.Refreshed("node-services"), CatalogMethods.NodeServiceList, CacheKeys.OfNode);

    public static readonly CacheType<DcSpecificRequest, IndexedCARoots> ConnectCaRoots = new(
        CacheRules.Refreshed("connect-ca-root") with { IsPublic = true }, ConnectCaMethods.Roots, CacheKeys.OfDatacenter);

    public static readonly CacheType<DiscoveryChainRequest, CompiledDiscoveryChain?> DiscoveryChain = new(
        CacheRules.Refreshed("compiled-discovery-chain"), DiscoveryChainMethods.Get, CacheKeys.OfChain);

    public static readonly CacheType<ServiceConfigRequest, ServiceConfigResponse> ServiceConfig = new(
        CacheRules.Refreshed("resolved-service-config"), ConfigEntryMethods.ResolveServiceConfig, CacheKeys.OfServiceConfig);

    public static readonly CacheType<PreparedQueryExecuteRequest, PreparedQueryExecuteResponse> PreparedQuery = new(
        CacheRules.Simple("prepared-query") with { ExpiresByDefault = true }, PreparedQueryMethods.Execute, CacheKeys.OfQuery)
    {
        IsGone = PreparedQueryMethods.IsNotFound,
    };

    public static readonly CacheType<IntentionQueryRequest, IndexedIntentionMatches> IntentionMatch = new(
        CacheRules.Refreshed("intention-match"), IntentionMethods.Match, CacheKeys.OfIntentions);

    public static readonly CacheType<ServiceSpecificRequest, IReadOnlyList<ServiceName>> IntentionUpstreams = new(
        CacheRules.Refreshed("intention-upstreams"), MeshViewMethods.IntentionUpstreams, CacheKeys.OfExactService);

    public static readonly CacheType<ServiceSpecificRequest, IReadOnlyList<GatewayService>> GatewayServices = new(
        CacheRules.Refreshed("gateway-services"), MeshViewMethods.GatewayServices, CacheKeys.OfExactService);

    public static readonly CacheType<DcSpecificRequest, IReadOnlyList<ServiceName>> ServiceNames = new(
        CacheRules.Refreshed("catalog-services-list"), CatalogMethods.ServiceList, CacheKeys.OfDatacenter);

    public static readonly CacheType<ServiceDumpRequest, IndexedNodesWithGateways> ServiceDump = new(
        CacheRules.Refreshed("service-dump"), InternalMethods.ServiceDump, CacheKeys.OfServiceKind);

    public static readonly CacheType<DcSpecificRequest, DatacenterIndexedCheckServiceNodes> FederatedGateways = new(
        CacheRules.Refreshed("federation-state-list-mesh-gateways"), FederationMethods.ListMeshGateways, CacheKeys.OfDatacenter);

    public static readonly CacheType<ConfigEntryQuery, IConfigEntry?> ConfigEntry = new(
        CacheRules.Refreshed("config-entry"), ConfigEntryMethods.Get, CacheKeys.OfConfigEntry);

    public static readonly CacheType<ConfigEntryQuery, ConfigEntryList> ConfigEntries = new(
        CacheRules.Refreshed("config-entries"), ConfigEntryMethods.List, CacheKeys.OfConfigEntry);
}
