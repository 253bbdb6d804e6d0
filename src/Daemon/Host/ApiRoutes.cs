using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Certificates.Renewal;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Http.Ui;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Telemetry.Traffic;

namespace Consul.Fast.Daemon.Host;

/// <summary>Registers all HTTP routes, with one line per API area.</summary>
internal static class ApiRoutes
{
    public static RouteTable Create(
        RpcServices services, AgentCaches caches, LocalAgent agent, TokenStore tokens, ITokenResolver callers, UserEvents events,
        IAgentControl control, Func<AgentConfig> config, AgentHistory? history, AgentProcessContext context, RequestSampler? sampler,
        CredentialStore? credentials = null)
    {
        string datacenter = context.Config.Node.Datacenter;
        var routes = new RouteTable(sampler) { Metrics = context.Metrics };
        var authorization = new AgentAuthorization(callers, caches.Cache.Authorizer, context.Config.Node.Name);
        var memory = new ResponseCacheBudget();
        MapPage(routes, context.Config);
        if (context.Config.Acl.Enabled)
            AclEndpoint.Map(routes, services, callers, context.Config.Node.PrimaryDatacenter);
        else AclEndpoint.MapDisabled(routes, services);
        new ProfileEndpoint(config, authorization).Map(routes);
        new KvEndpoint(services, memory, caches.Lists) { Changes = new(caches.Changes, memory) }.Map(routes);
        new KvHistoryEndpoint(services).Map(routes);
        new KvRefreshEndpoint(services).Map(routes);
        new SessionEndpoint(services).Map(routes);
        new TxnEndpoint(services).Map(routes);
        new PreparedQueryEndpoint(services, caches.Cache, memory).Map(routes);
        var catalog = new CatalogEndpoint(services, caches.Cache, memory);
        catalog.Map(routes);
        new ConfigEntryEndpoint(services, callers).Map(routes);
        new DiscoveryChainEndpoint(caches.Cache).Map(routes);
        var health = new HealthEndpoint(services, caches.Cache, caches.Views, memory);
        health.Map(routes);
        new StreamEndpoint(caches.Events, services, caches.Contacts).Map(routes);
        new InternalUiEndpoint(services, history, authorization, context.Time).Map(routes);
        new FindingsEndpoint(routes, authorization, context.Time, context.Logging.CreateLogger("agent.http")).Map();
        new MetricsProxyEndpoint(authorization, context.Logging.CreateLogger("agent.ui_metrics_proxy")).Map(routes);
        new MeshUiEndpoint(services, datacenter, [context.Config.Dns.Domain, context.Config.Dns.AltDomain]).Map(routes);
        new IntentionEndpoint(services, caches.Cache).Map(routes);
        new AuthorizeEndpoint(caches.Cache, authorization, context.Config.Connect.AllowsByDefault).Map(routes);
        new FederationEndpoint(services).Map(routes);
        new PeeringEndpoint(services).Map(routes);
        new CoordinateEndpoint(services, () => context.Config.Node.DisableCoordinates).Map(routes);
        var status = new StatusEndpoint(services);
        status.Map(routes);
        new OperatorRaftEndpoint(services).Map(routes);
        new OperatorAutopilotEndpoint(services).Map(routes);
        new OperatorKeyringEndpoint(services).Map(routes);
        new KvReplicationEndpoint(services).Map(routes);
        new UsageEndpoint(services).Map(routes);
        new EventEndpoint(services, events, context.Time, authorization).Map(routes);
        new ConnectCaEndpoint(services).Map(routes);
        new AgentConnectEndpoint(caches.Cache, caches.Leaves).Map(routes);
        new SnapshotEndpoint(services.Snapshots).Map(routes);
        new AgentEndpoint(agent, tokens, control, config, context.Metrics, context.Logging, authorization, context.Time).Map(routes);
        new AgentIssuerEndpoint(credentials, context.Time).Map(routes);
        new DnsAccessEndpoint(tokens, authorization).Map(routes);
        UnsupportedEndpoint.Map(routes);
        new AgentTopEndpoint(routes.Sampler, authorization, context.Time).Map(routes);
        new GroupEndpoint(caches.GroupReader, catalog, health, status, datacenter).Map(routes);
        foreach (Route route in routes.Routes)
        {
            if (callers.IsEnabled && route.Traits.BodyPermission is { } resources) route.BodyGate = new BodyGate(callers, resources);
            if (route.IsApi) route.Timings = new RouteTimings(context.Metrics, route, context.Config.Node.Name);
        }

        return routes;
    }

    /// <summary>Registers the web UI and the root path that leads to it.</summary>
    private static void MapPage(RouteTable routes, AgentConfig config)
    {
        UiEndpoint? page = config.Ui.IsServed ? new UiEndpoint(config.Ui, config.Acl.Enabled) : null;
        page?.Map(routes);
        RootEndpoint.Map(routes, config.Ui.ContentPath == "/" && page is not null ? page.HandleAsync : null);
    }
}
