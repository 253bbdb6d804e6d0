using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Bootstrap;

/// <summary>The clusters and listeners of a bootstrap: the agent's cluster, and listeners that expose parts of the admin API.</summary>
internal sealed class StaticResources
{
    private const string AdminCluster = "self_admin";

    private readonly JsonArray _clusters;
    private readonly JsonArray _listeners;

    private StaticResources(BootstrapConfig config)
    {
        _clusters = config.JsonItems("envoy_extra_static_clusters_json");
        _listeners = config.JsonItems("envoy_extra_static_listeners_json");
    }

    public static JsonObject Create(BootstrapSettings settings, BootstrapConfig config)
    {
        var resources = new StaticResources(config);
        resources._clusters.Insert(0, CreateAgentCluster(settings.Agent));
        (string, ServiceAddress) admin = (AdminCluster, settings.Admin);
        if (config.Address("envoy_prometheus_bind_addr") is { } prometheus)
        {
            (string, ServiceAddress) backend = settings.PrometheusBackendPort is { Length: > 0 } port
                ? ("prometheus_backend", settings.Admin with { Port = BootstrapConfig.ParsePort("-prometheus-backend-port", port) })
                : admin;
            JsonObject chain = resources.Expose(
                "envoy_prometheus_metrics", prometheus, ("path", settings.PrometheusScrapePath), backend, "/stats/prometheus");
            if (settings.PrometheusTls is { } tls) chain["transport_socket"] = CreateTlsSocket(tls);
        }

        if (config.Address("envoy_stats_bind_addr") is { } stats)
            resources.Expose("envoy_metrics", stats, ("prefix", "/stats"), admin, "/stats");
        if (settings.Ready is { } ready) resources.Expose("envoy_ready", ready, ("path", "/ready"), admin, "/ready");
        var json = new JsonObject { ["clusters"] = resources._clusters };
        if (resources._listeners.Count > 0) json["listeners"] = resources._listeners;
        return json;
    }

    public static JsonObject Socket(ServiceAddress address) => Addresses.Socket(address.Address, address.Port);

    private static JsonObject CreateAgentCluster(XdsConnection agent)
    {
        JsonObject address = agent.SocketPath.Length > 0 ? Addresses.Pipe(agent.SocketPath) : Socket(agent.Address);
        JsonObject cluster = CreateCluster(EnvoyBootstrap.AgentCluster, GoDuration.Second, address);
        Clusters.SetProtocol(cluster, AppProtocols.Grpc);
        if (agent.CaPem is null) return cluster;
        JsonObject common = [];
        if (agent.CaPem.Length > 0)
            common["validation_context"] = new JsonObject { ["trusted_ca"] = new JsonObject { ["inline_string"] = agent.CaPem } };
        cluster["transport_socket"] = TlsContexts.Upstream(common, sni: "");
        return cluster;
    }

    /// <summary>As in Consul, a client certificate is optional, and is verified if the client presents one.</summary>
    private static JsonObject CreateTlsSocket(MetricsTls tls)
    {
        var certificate = new JsonObject { ["certificate_chain"] = FromFile(tls.CertFile), ["private_key"] = FromFile(tls.KeyFile) };
        JsonObject ca = tls.CaFile.Length > 0 ? FromFile(tls.CaFile) : new() { ["inline_string"] = tls.CaPem };
        var common = new JsonObject
        {
            ["tls_certificates"] = new JsonArray(certificate),
            ["validation_context"] = new JsonObject { ["trusted_ca"] = ca },
        };
        return TlsContexts.Downstream(common, protocol: "", requireClientCertificate: false);

        static JsonObject FromFile(string path) => new() { ["filename"] = path };
    }

    private static JsonObject CreateCluster(string name, long connectTimeoutNs, JsonObject address)
    {
        JsonObject cluster = Clusters.Create(name, "STATIC", connectTimeoutNs);
        // Old Envoy versions recognize a v3 bootstrap by this field.
        cluster["ignore_health_on_host_removal"] = false;
        cluster["load_assignment"] = Assignments.Inline(name, new() { ["endpoint"] = new JsonObject { ["address"] = address } });
        return cluster;
    }

    /// <summary>Adds a listener that forwards the matching requests to a path of the backend, and responds to others with 404.</summary>
    /// <returns>The listener's filter chain.</returns>
    private JsonObject Expose(
        string name, ServiceAddress bind, (string Field, string Path) match, (string Cluster, ServiceAddress Address) backend, string path)
    {
        if (!_clusters.OfType<JsonObject>().Any(cluster => cluster["name"]?.ToString() == backend.Cluster))
            _clusters.Add((JsonNode)CreateCluster(backend.Cluster, connectTimeoutNs: 0, Socket(backend.Address)));
        var routes = new JsonArray(
            new JsonObject
            {
                ["match"] = new JsonObject { [match.Field] = match.Path },
                ["route"] = new JsonObject { ["cluster"] = backend.Cluster, ["prefix_rewrite"] = path },
            },
            new JsonObject { ["match"] = new JsonObject { ["prefix"] = "/" }, ["direct_response"] = new JsonObject { ["status"] = 404 } });
        JsonObject manager = Listeners.Filter("network.http_connection_manager", "HttpConnectionManager", new()
        {
            ["stat_prefix"] = name,
            ["codec_type"] = "HTTP1",
            ["route_config"] = new JsonObject
            {
                ["name"] = "self_admin_route",
                ["virtual_hosts"] = new JsonArray(Routes.VirtualHost(AdminCluster, routes)),
            },
            ["http_filters"] = new JsonArray(Listeners.Filter("http.router", "Router")),
        });
        JsonObject chain = Listeners.FilterChain(manager);
        _listeners.Add((JsonNode)EnvoyBootstrap.WithoutNulls(Listeners.Create($"{name}_listener", Socket(bind), direction: null, chain)));
        return chain;
    }
}
