using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Envoy.Bootstrap;

/// <summary>The stats sinks and tags of a bootstrap. Dashboards depend on the tags, so their names and patterns equal Consul's.</summary>
internal static class BootstrapStats
{
    /// <summary>
    /// The tags in a cluster name, <c>[hash~][subset.]service.namespace.datacenter.type.trust-domain.consul</c>. <c>@</c> is one label.
    /// </summary>
    private static readonly (string Name, string Pattern)[] s_clusterTags =
    [
        ("custom_hash", @"(?:(@)~)?(?:@\.)?@\.@\.@\.@\.@"),
        ("service_subset", @"(?:@~)?(?:(@)\.)?@\.@\.@\.@\.@"),
        ("service", @"(?:@~)?(?:@\.)?(@)\.@\.@\.@\.@"),
        ("namespace", @"(?:@~)?(?:@\.)?@\.(@)\.@\.@\.@"),
        ("datacenter", @"(?:@~)?(?:@\.)?@\.@\.(@)\.@\.@"),
        ("routing_type", @"(?:@~)?(?:@\.)?@\.@\.@\.(@)\.@"),
        ("trust_domain", @"(?:@~)?(?:@\.)?@\.@\.@\.@\.(@)"),
        ("target", @"((?:@~)?(?:@\.)?@\.@\.@)\.@\.@"),
        ("full_target", @"((?:@~)?(?:@\.)?@\.@\.@\.@\.@)"),
    ];

    /// <summary>The tags in the stat prefix of an upstream's filter, <c>service[.namespace].datacenter</c>.</summary>
    private static readonly (string Name, string Pattern)[] s_upstreamTags =
        [("service", @"(@)(?:\.@)?\.@"), ("datacenter", @"@(?:\.@)?\.(@)"), ("namespace", @"@(?:\.(@))?\.@")];

    /// <summary>The partition tags of Consul 1.11 and later, with complete patterns.</summary>
    private static readonly (string Name, string Pattern)[] s_partitionTags =
    [
        ("destination.partition", @"^cluster\.(?:passthrough~)?((?:@~)?(?:@\.)?@\.@\.(?:(@)\.)?@\.internal[^.]*\.@\.consul\.)"),
        ("upstream.partition", @"^(?:tcp|http)\.upstream\.(@(?:\.@)?(?:\.(@))?\.@\.)"),
    ];

    public static JsonArray CreateSinks(BootstrapSettings settings, BootstrapConfig config)
    {
        JsonArray sinks = config.JsonItems("envoy_extra_stats_sinks_json");
        if (config.Text("envoy_dogstatsd_url") is { Length: > 0 } dogStatsd)
            sinks.Insert(0, CreateSink("envoy.stat_sinks.dog_statsd", "DogStatsdSink", Expand(dogStatsd, settings)));
        if (config.Text("envoy_statsd_url") is { Length: > 0 } statsd)
            sinks.Insert(0, CreateSink("envoy.stat_sinks.statsd", "StatsdSink", Expand(statsd, settings)));
        return sinks;
    }

    public static JsonNode CreateConfig(BootstrapSettings settings, BootstrapConfig config)
    {
        if (config.Json("envoy_stats_config_json") is { } custom) return custom;
        (string Name, string Value)[] user =
        [
            .. config.Texts("envoy_stats_tags").Select(static tag => tag.Split('=', 2))
                .Select(static parts => (parts[0].ToLowerInvariant(), parts is [_, var value] ? value : "1")),
        ];
        (string Name, string Value)[] source =
        [
            ("local_cluster", settings.Cluster), ("consul.source.service", settings.Service),
            ("consul.source.namespace", "default"), ("consul.source.partition", settings.HasPartitionTags ? "default" : ""),
            ("consul.source.datacenter", settings.Datacenter),
        ];
        JsonArray tags =
        [
            .. user.Select(FixedTag),
            .. PatternTags("consul.destination.", s_clusterTags, @"^cluster\.(?:passthrough~)?(", @"\.consul\.)"),
            .. PatternTags("consul.upstream.", s_upstreamTags, @"^(?:tcp|http)\.upstream\.(", @"\.)"),
            .. PatternTags("consul.", settings.HasPartitionTags ? s_partitionTags : [], before: "", after: ""),
            .. PatternTags("consul.", settings.OmitDeprecatedTags ? [] : s_clusterTags, @"^cluster\.(", @"\.consul\.)"),
            .. source.Where(tag => tag.Value.Length > 0 && !user.Any(userTag => userTag.Name == tag.Name)).Select(FixedTag),
        ];
        return new JsonObject { ["stats_tags"] = tags, ["use_all_default_tags"] = true };
    }

    private static JsonNode FixedTag((string Name, string Value) tag) =>
        new JsonObject { ["tag_name"] = tag.Name, ["fixed_value"] = tag.Value };

    private static IEnumerable<JsonNode> PatternTags(string prefix, (string Name, string Pattern)[] tags, string before, string after) =>
        tags.Select(tag => new JsonObject
        {
            ["regex"] = before + tag.Pattern.Replace("@", "[^.]+", StringComparison.Ordinal) + after,
            ["tag_name"] = prefix + tag.Name,
        });

    /// <summary>A URL may be one variable, or contain <c>HOST_IP</c>.</summary>
    private static string Expand(string url, BootstrapSettings settings)
    {
        if (url.StartsWith('$')) return settings.Variables(url[1..]) ?? "";
        string? host = settings.Variables("HOST_IP");
        return url.Replace("${HOST_IP}", host, StringComparison.Ordinal).Replace("$HOST_IP", host, StringComparison.Ordinal);
    }

    private static JsonObject CreateSink(string name, string type, string url)
    {
        JsonObject address = url.Split("://", 2) switch
        {
            ["udp", var target] => StaticResources.Socket(BootstrapConfig.ParseAddress($"{name} sink address", target.TrimEnd('/'))),
            ["unix", var path] => Addresses.Pipe(path),
            var parts => throw new ResourceException(
                $"unsupported address protocol {GoText.Quote(parts.Length > 1 ? parts[0] : "")} for {name} sink"),
        };
        JsonObject config = ProtoJson.Any($"envoy.config.metrics.v3.{type}", new() { ["address"] = address });
        return new() { ["name"] = name, ["typed_config"] = config };
    }
}
