using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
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
}
