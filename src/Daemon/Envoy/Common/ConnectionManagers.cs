using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Builds HTTP connection manager filters. Their settings are in the member <c>typed_config</c>.</summary>
internal static class ConnectionManagers
{
    private const string TracingKey = "envoy_listener_tracing_json";

    /// <summary>Builds a connection manager whose routes arrive on the ADS stream.</summary>
    public static JsonObject WithRds(ProxyContext proxy, string statPrefix, string protocol, string routeName) => Create(
        statPrefix, protocol, "rds", new JsonObject { ["route_config_name"] = routeName, ["config_source"] = proxy.CreateConfigSource() });

    /// <summary>Builds a connection manager with one inline route.</summary>
    public static JsonObject WithRoute(string statPrefix, string protocol, string routeName, string hostName, JsonObject route) => Create(
        statPrefix, protocol, "route_config",
        new JsonObject { ["name"] = routeName, ["virtual_hosts"] = new JsonArray(Routes.VirtualHost(hostName, new JsonArray(route))) });

    /// <summary>Applies the proxy's custom tracing configuration, if it has one.</summary>
    public static JsonObject WithTracing(this JsonObject filter, ProxyContext proxy)
    {
        if (proxy.Config.Text(TracingKey) is { Length: > 0 } json)
            filter["typed_config"]!["tracing"] = EscapeHatch.Tracing(TracingKey, json);
        return filter;
    }

    /// <summary>Passes the client's certificate on in <c>x-forwarded-client-cert</c>, unless the mesh config entry forbids it.</summary>
    /// <param name="peers">The peers whose intentions match that header. Only they make a gRPC service get it.</param>
    public static JsonObject WithClientCertificate(this JsonObject filter, ProxyContext proxy, string protocol, TrustedPeers peers)
    {
        if (proxy.Mesh.Http is not { SanitizeXForwardedClientCert: true })
            return protocol == AppProtocols.Grpc && peers.IsEmpty ? filter : ForwardClientCertificate(filter, "APPEND_FORWARD");
        if (!peers.IsEmpty) proxy.Warn("denying the requests of peers, because SanitizeXForwardedClientCert removes their identity");
        return filter;
    }

    /// <summary>Replaces <c>x-forwarded-client-cert</c> with the client's certificate, so that the next proxy can trust it.</summary>
    public static JsonObject WithOnlyClientCertificate(this JsonObject filter) => ForwardClientCertificate(filter, "SANITIZE_SET");

    /// <summary>Applies <see cref="NormalizeRequests"/> to a gateway's connection manager that routes by path.</summary>
    public static JsonObject WithNormalization(this JsonObject filter, ProxyContext proxy)
    {
        NormalizeRequests(filter["typed_config"]!, proxy.Mesh);
        return filter;
    }

    /// <summary>Without normalization, a request for <c>/x/../admin</c> would avoid an intention or a route for <c>/admin</c>.</summary>
    /// <param name="manager">The settings of a connection manager.</param>
    public static void NormalizeRequests(JsonNode manager, MeshConfigEntry? mesh)
    {
        RequestNormalizationMeshConfig settings = mesh?.Http?.Incoming?.RequestNormalization ?? new();
        manager["normalize_path"] = !settings.InsecureDisablePathNormalization;
        if (settings.MergeSlashes) manager["merge_slashes"] = true;
        if (settings.PathWithEscapedSlashesAction is { Length: > 0 } slashes) manager["path_with_escaped_slashes_action"] = slashes;
        NormalizeHeaders(manager, mesh);
    }

    /// <summary>Applies only the part of <see cref="NormalizeRequests"/> that concerns headers.</summary>
    public static void NormalizeHeaders(JsonNode manager, MeshConfigEntry? mesh)
    {
        if (mesh?.Http?.Incoming?.RequestNormalization?.HeadersWithUnderscoresAction is { Length: > 0 } underscores)
            (manager["common_http_protocol_options"] ??= new JsonObject())["headers_with_underscores_action"] = underscores;
    }

    private static JsonObject ForwardClientCertificate(JsonObject filter, string mode)
    {
        JsonNode manager = filter["typed_config"]!;
        manager["forward_client_cert_details"] = mode;
        manager["set_current_client_cert_details"] =
            new JsonObject { ["subject"] = true, ["cert"] = true, ["chain"] = true, ["dns"] = true, ["uri"] = true };
        return filter;
    }

    private static JsonObject Create(string statPrefix, string protocol, string routesField, JsonObject routes) =>
        Listeners.Filter("network.http_connection_manager", "HttpConnectionManager", new JsonObject
        {
            ["stat_prefix"] = Listeners.CleanStatPrefix(statPrefix),
            [routesField] = routes,
            ["http_filters"] = CreateHttpFilters(protocol).ToJsonArray(),
            // Envoy propagates the traces of applications, but starts none.
            ["tracing"] = new JsonObject { ["random_sampling"] = new JsonObject() },
            ["http2_protocol_options"] = AppProtocols.IsHttp2(protocol) ? new JsonObject() : null,
            ["upgrade_configs"] = new JsonArray(new JsonObject { ["upgrade_type"] = "websocket" }),
        });

    private static IEnumerable<JsonObject> CreateHttpFilters(string protocol)
    {
        if (protocol == AppProtocols.Grpc)
        {
            yield return Listeners.Filter("http.grpc_stats", "FilterConfig", new JsonObject { ["stats_for_all_methods"] = true });
            yield return Listeners.Filter("http.grpc_http1_bridge", "Config");
        }

        yield return Listeners.Filter("http.router", "Router");
    }
}
