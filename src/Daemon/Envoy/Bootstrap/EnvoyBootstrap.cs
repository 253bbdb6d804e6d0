using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Envoy.Bootstrap;

/// <summary>Generates the configuration that Envoy starts with. Envoy loads everything else from the agent.</summary>
internal static class EnvoyBootstrap
{
    public const string AgentCluster = "local_agent";

    /// <summary>Envoy's default limit of 100 rejects the regular expressions of long service names.</summary>
    private const int MaxRegexProgramSize = 1 << 20;

    /// <summary>Older versions of Envoy lack the resource monitor for connections, and would not start with it.</summary>
    private static readonly Version s_connectionMonitorVersion = new(1, 28);

    /// <returns>Indented JSON.</returns>
    /// <exception cref="ResourceException">A setting is invalid.</exception>
    public static string Generate(BootstrapSettings settings, Action<string> warn)
    {
        var config = new BootstrapConfig(settings.Config, warn);
        JsonObject bootstrap = WithoutNulls(new()
        {
            ["admin"] = CreateAdmin(settings, warn),
            ["node"] = new JsonObject
            {
                ["cluster"] = settings.Cluster,
                ["id"] = settings.ProxyId,
                ["metadata"] = WithoutNulls(new()
                {
                    ["node_name"] = settings.NodeName.Length > 0 ? settings.NodeName : null,
                    ["namespace"] = "default",
                    ["envoy_version"] = settings.EnvoyVersion,
                }),
            },
            ["layered_runtime"] = new JsonObject
            {
                ["layers"] = new JsonArray(new JsonObject
                {
                    ["name"] = "base",
                    ["static_layer"] = new JsonObject { ["re2.max_program_size.error_level"] = MaxRegexProgramSize },
                }),
            },
            ["overload_manager"] = CreateOverloadManager(settings.KnownEnvoyVersion),
            ["static_resources"] = StaticResources.Create(settings, config),
            ["stats_sinks"] = BootstrapStats.CreateSinks(settings, config) is { Count: > 0 } sinks ? sinks : null,
            ["stats_config"] = BootstrapStats.CreateConfig(settings, config),
            ["stats_flush_interval"] = config.Text("envoy_stats_flush_interval") is { Length: > 0 } interval ? interval : null,
            ["tracing"] = config.Json("envoy_tracing_json"),
            ["dynamic_resources"] = CreateDynamicResources(settings.Token),
        });
        string template = config.Text(BootstrapTemplate.Key);
        return Format(template.Length > 0 ? BootstrapTemplate.Evaluate(template, settings, bootstrap) ?? new JsonObject() : bootstrap);
    }

    public static string Format(JsonNode node)
    {
        var options = new JsonWriterOptions { Indented = true, NewLine = "\n", Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
        return Encoding.UTF8.GetString(JsonBytes.Encode(writer => node.WriteTo(writer), options));
    }

    public static JsonObject WithoutNulls(JsonObject json)
    {
        foreach ((string name, _) in json.Where(static member => member.Value is null).ToArray()) json.Remove(name);
        return json;
    }

    private static JsonObject CreateAdmin(BootstrapSettings settings, Action<string> warn)
    {
        JsonArray loggers = AccessLogs.CreateAdminLoggers(settings.AccessLogs, warn);
        if (settings.AdminAccessLog != BootstrapSettings.NoAccessLog)
        {
            JsonObject file = ProtoJson.Any(
                "envoy.extensions.access_loggers.file.v3.FileAccessLog", new() { ["path"] = settings.AdminAccessLog });
            loggers.Add((JsonNode)new JsonObject { ["name"] = "envoy.access_loggers.file", ["typed_config"] = file });
        }

        return WithoutNulls(new()
        {
            ["access_log"] = loggers.Count > 0 ? loggers : null,
            ["address"] = StaticResources.Socket(settings.Admin),
        });
    }

    /// <summary>States that the number of connections is unlimited. Envoy logs a warning unless a limit is configured.</summary>
    private static JsonObject? CreateOverloadManager(string? envoyVersion)
    {
        if (!Version.TryParse(envoyVersion, out Version? version) || version < s_connectionMonitorVersion) return null;
        var monitor = new JsonObject
        {
            ["name"] = "envoy.resource_monitors.global_downstream_max_connections",
            ["typed_config"] = ProtoJson.Any(
                "envoy.extensions.resource_monitors.downstream_connections.v3.DownstreamConnectionsConfig",
                new() { ["max_active_downstream_connections"] = $"{long.MaxValue}" }),
        };
        return new() { ["resource_monitors"] = new JsonArray(monitor) };
    }

    private static JsonObject CreateDynamicResources(string token)
    {
        return new()
        {
            ["lds_config"] = CreateSource(),
            ["cds_config"] = CreateSource(),
            ["ads_config"] = new JsonObject
            {
                ["api_type"] = "DELTA_GRPC",
                ["transport_api_version"] = "V3",
                ["grpc_services"] = new JsonArray(new JsonObject
                {
                    ["initial_metadata"] = new JsonArray(new JsonObject { ["key"] = "x-consul-token", ["value"] = token }),
                    ["envoy_grpc"] = new JsonObject { ["cluster_name"] = AgentCluster },
                }),
            },
        };

        // The timeout is disabled, so that Envoy never starts without its listeners and clusters.
        static JsonObject CreateSource() =>
            new() { ["ads"] = new JsonObject(), ["initial_fetch_timeout"] = "0s", ["resource_api_version"] = "V3" };
    }
}
