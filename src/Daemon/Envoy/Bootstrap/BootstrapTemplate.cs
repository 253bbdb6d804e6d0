using System.Globalization;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Config.Templates;
using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Envoy.Bootstrap;

/// <summary>Evaluates <c>envoy_bootstrap_json_tpl</c>, a Go template that replaces the whole bootstrap.</summary>
internal static class BootstrapTemplate
{
    public const string Key = "envoy_bootstrap_json_tpl";

    private const int MaxLength = 4 << 20;

    /// <param name="standard">The bootstrap that the template replaces, whose parts the template may insert.</param>
    public static JsonNode? Evaluate(string template, BootstrapSettings settings, JsonObject standard)
    {
        try
        {
            string json = new TemplateEvaluator([], MaxLength).Run(TemplateParser.Parse(template), CreateFields(settings, standard));
            return BootstrapConfig.Parse($"the result of {Key}", json);
        }
        catch (TemplateException ex)
        {
            throw new ResourceException($"{Key}: {ex.Message}", ex);
        }
    }

    private static Dictionary<string, string> CreateFields(BootstrapSettings settings, JsonObject standard)
    {
        XdsConnection agent = settings.Agent;
        JsonNode resources = standard["static_resources"]!;
        return new(StringComparer.Ordinal)
        {
            ["ProxyID"] = settings.ProxyId,
            ["ProxyCluster"] = settings.Cluster,
            ["ProxySourceService"] = settings.Service,
            ["Namespace"] = "",
            ["Partition"] = "",
            ["NodeName"] = settings.NodeName,
            ["Datacenter"] = settings.Datacenter,
            ["Token"] = settings.Token,
            ["EnvoyVersion"] = settings.EnvoyVersion,
            ["LocalAgentClusterName"] = EnvoyBootstrap.AgentCluster,
            ["AgentAddress"] = agent.Address.Address,
            ["AgentPort"] = agent.SocketPath.Length > 0 ? "" : agent.Address.Port.ToString(CultureInfo.InvariantCulture),
            ["AgentSocket"] = agent.SocketPath,
            // A condition treats every non-empty string as true.
            ["AgentTLS"] = agent.CaPem is null ? "" : "true",
            ["AgentCAPEM"] = agent.CaPem?.ReplaceLineEndings(@"\n") ?? "",
            ["AdminAccessLogPath"] = settings.AdminAccessLog,
            ["AdminBindAddress"] = settings.Admin.Address,
            ["AdminBindPort"] = settings.Admin.Port.ToString(CultureInfo.InvariantCulture),
            ["PrometheusBackendPort"] = settings.PrometheusBackendPort,
            ["PrometheusScrapePath"] = settings.PrometheusScrapePath,
            // The template defines the first cluster, the agent's.
            ["StaticClustersJSON"] = string.Join(",\n", resources["clusters"]!.AsArray().Skip(1).Select(Format)),
            ["StaticListenersJSON"] = string.Join(",\n", (resources["listeners"]?.AsArray() ?? []).Select(Format)),
            ["StatsSinksJSON"] = Format(standard["stats_sinks"]),
            ["StatsConfigJSON"] = Format(standard["stats_config"]),
            ["StatsFlushInterval"] = (string?)standard["stats_flush_interval"] ?? "",
            ["TracingConfigJSON"] = Format(standard["tracing"]),
        };
    }

    private static string Format(JsonNode? node) => node is null ? "" : EnvoyBootstrap.Format(node);
}
