using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Tests.Envoy;

/// <summary>Converts the resources of Consul 1.10 into those expected from this agent.</summary>
internal static class RecordedResources
{
    private const string HttpProtocolOptions = "envoy.extensions.upstreams.http.v3.HttpProtocolOptions";

    private static readonly Dictionary<string, string> s_filterTypes = new()
    {
        ["envoy.filters.http.router"] = "http.router.v3.Router",
        ["envoy.filters.http.grpc_http1_bridge"] = "http.grpc_http1_bridge.v3.Config",
        ["envoy.filters.listener.tls_inspector"] = "listener.tls_inspector.v3.TlsInspector",
        ["envoy.filters.listener.original_dst"] = "listener.original_dst.v3.OriginalDst",
        ["envoy.filters.network.sni_cluster"] = "network.sni_cluster.v3.SniCluster",
    };

    /// <param name="recorded">A resource from a recording, or from <see cref="ProtoDecoder"/>. It is not modified.</param>
    /// <returns>The resource in the form that <see cref="ProtoDecoder"/> returns.</returns>
    public static JsonObject Upgrade(string message, JsonObject recorded, EnvoyVersion version)
    {
        JsonObject resource = Convert(ProtoType.Get(message), recorded, version)!.AsObject();
        resource.Remove(ProtoJson.TypeKey);
        return ProtoDecoder.Canonicalize(message, resource);
    }

    /// <summary>Returns the routes of upstreams that a recorded listener contains, and that this agent sends by RDS.</summary>
    public static IEnumerable<JsonObject> ExtractRoutes(JsonObject listener, EnvoyVersion version)
    {
        foreach (JsonObject manager in ListenerJson.GetFilterChains(listener).Select(ListenerJson.FindConnectionManager).OfType<JsonObject>())
        {
            if (!HasUpstreamRoutes(manager)) continue;
            JsonObject routes = Upgrade(ResourceType.Route.Message, manager["route_config"]!.AsObject(), version);
            routes["virtual_hosts"]![0]!["name"] = (string?)routes["name"];
            yield return routes;
        }
    }

    private static bool HasUpstreamRoutes(JsonObject manager) => manager.ContainsKey("route_config")
        && $"{manager["stat_prefix"]}".Split('.') is ["upstream", _, "default", ..];

    /// <summary>The recordings write wrappers and durations as ordinary messages.</summary>
    private static JsonNode? Convert(ProtoType? type, JsonNode? node, EnvoyVersion version)
    {
        if (type?.Name == ProtoType.Any) type = ProtoType.Get(ProtoJson.GetMessageName(node)!);
        if (type is null || node is not JsonObject json) return node?.DeepClone();
        if (type.IsWrapper) return json["value"]?.DeepClone() ?? (type.Fields[0].TypeName == "bool" ? false : (JsonNode)0);
        if (type.Name == "google.protobuf.Duration")
            return ProtoJson.Duration((((long?)json["seconds"] ?? 0) * GoDuration.Second) + ((long?)json["nanos"] ?? 0));
        if (type.IsWellKnown) return json.DeepClone();
        var converted = new JsonObject();
        foreach ((string name, JsonNode? value) in json)
        {
            ProtoField? field = type.FindField(name);
            converted[name] = field switch
            {
                { IsList: true } => new JsonArray([.. value!.AsArray().Select(item => Convert(field.Type, item, version))]),
                { MapKey: not null } => new JsonObject(
                    value!.AsObject().Select(entry => KeyValuePair.Create(entry.Key, Convert(field.Type, entry.Value, version)))),
                _ => Convert(field?.Type, value, version),
            };
        }

        string shortName = type.Name[(type.Name.LastIndexOf('.') + 1)..];
        AdoptNewerBehavior(shortName, converted, version);
        if (shortName == "Cluster" && (string?)converted["type"] == "LOGICAL_DNS" && version.Minor >= 36) UseDnsExtension(converted);
        if (!version.NeedsLegacyMatchers) ReplaceLegacyMatchers(shortName, converted);
        return converted;
    }

    private static void AdoptNewerBehavior(string message, JsonObject json, EnvoyVersion version)
    {
        switch (message)
        {
            case "Filter" or "HttpFilter" or "ListenerFilter" when s_filterTypes.TryGetValue((string)json["name"]!, out string? type):
                json["typed_config"] = ProtoJson.Any($"envoy.extensions.filters.{type}");
                break;
            case "Cluster" when json.Remove("http2_protocol_options", out JsonNode? options):
                var config = new JsonObject { ["explicit_http_config"] = new JsonObject { ["http2_protocol_options"] = options } };
                json["typed_extension_protocol_options"] =
                    new JsonObject { [HttpProtocolOptions] = ProtoJson.Any(HttpProtocolOptions, config) };
                break;
            case "Route" when $"{json["route"]?["prefix_rewrite"]}" == "/" && $"{json["match"]!["prefix"]}" is [.., not '/'] prefix:
                json["route"]!.AsObject().Remove("prefix_rewrite");
                json["route"]!["regex_rewrite"] = new JsonObject { ["pattern"] = Matchers.Regex($"^{prefix}/?", version), ["substitution"] = "/" };
                break;
            case "RBAC" when (string?)json["action"] == "DENY":
                foreach ((_, JsonNode? policy) in json["policies"]?.AsObject() ?? []) WidenDenies(policy!["permissions"]!.AsArray(), version);
                break;
            case "RouteConfiguration":
                json.Remove("validate_clusters");
                break;
            case "FilterChain" when ListenerJson.FindConnectionManager(json) is { } manager:
                UpgradeHttpChain(json, manager);
                break;
            // A terminating gateway closes a connection whose SNI matches no service.
            case "FilterChain" when json["filters"] is JsonArray and [_, { } proxy]
                && (string?)proxy["typed_config"]!["stat_prefix"] == "terminating_gateway.default":
                json["filters"]!.AsArray().RemoveAt(0);
                break;
        }
    }

    /// <summary>Makes a denied prefix match any slashes, and a denied inverted header match its absence.</summary>
    private static void WidenDenies(JsonArray permissions, EnvoyVersion version)
    {
        for (int i = 0; i < permissions.Count; i++)
        {
            JsonNode permission = permissions[i]!;
            if (permission["and_rules"]?["rules"] is JsonArray parts) WidenDenies(parts, version);
            if (permission["header"] is JsonObject header && !header.ContainsKey("present_match") && header.Remove("invert_match"))
                permissions[i] = new JsonObject { ["not_rule"] = permission.DeepClone() };
            if ((string?)permission["url_path"]?["path"]?["prefix"] is not { Length: > 1 } prefix) continue;
            string pattern = prefix.Replace("/", "(?:/|%2[Ff]|%5[Cc])+", StringComparison.Ordinal) + ".*";
            var path = new JsonObject { ["path"] = new JsonObject { ["safe_regex"] = Matchers.Regex(pattern, version) } };
            var rules = new JsonArray(permission.DeepClone(), new JsonObject { ["url_path"] = path });
            permissions[i] = new JsonObject { ["or_rules"] = new JsonObject { ["rules"] = rules } };
        }
    }

    private static void UseDnsExtension(JsonObject cluster)
    {
        JsonObject dns = ProtoJson.Any("envoy.extensions.clusters.dns.v3.DnsCluster", new() { ["all_addresses_in_single_endpoint"] = true });
        foreach (string field in new[] { "dns_refresh_rate", "dns_lookup_family" })
        {
            cluster.Remove(field, out JsonNode? value);
            dns[field] = value;
        }

        cluster.Remove("type");
        cluster["cluster_type"] = new JsonObject { ["name"] = "envoy.cluster.dns", ["typed_config"] = dns };
    }

    private static void UpgradeHttpChain(JsonObject chain, JsonObject manager)
    {
        bool HasFilter(string name) =>
            ListenerJson.GetItems(manager, "http_filters").Any(filter => (string?)filter["name"] == $"envoy.filters.http.{name}");

        string prefix = (string)manager["stat_prefix"]!;
        manager["upgrade_configs"] = new JsonArray(new JsonObject { ["upgrade_type"] = "websocket" });

        // The filter chains of upstreams and of a terminating gateway normalize only for a path in an intention.
        bool normalizes = prefix.StartsWith("upstream", StringComparison.Ordinal)
            ? manager.ToJsonString().Contains("url_path", StringComparison.Ordinal) : HasFilter("rbac") || manager.ContainsKey("rds");
        if (normalizes) manager["normalize_path"] = true;
        if (HasUpstreamRoutes(manager) && manager.Remove("route_config", out JsonNode? routes))
        {
            var source = new JsonObject { ["ads"] = new JsonObject(), ["resource_api_version"] = "V3" };
            manager["rds"] = new JsonObject { ["route_config_name"] = (string?)routes!["name"], ["config_source"] = source };
        }

        if ((prefix == "public_listener" || prefix.StartsWith("ingress_upstream", StringComparison.Ordinal))
            && chain["transport_socket"]?["typed_config"]?["common_tls_context"] is { } tls)
        {
            tls["alpn_protocols"] = manager.ContainsKey("http2_protocol_options") ? new JsonArray("h2", "http/1.1") : new("http/1.1");
        }

        if (!HasFilter("rbac") || HasFilter("grpc_stats")) return;
        manager["forward_client_cert_details"] = "APPEND_FORWARD";
        manager["set_current_client_cert_details"] =
            new JsonObject { ["subject"] = true, ["cert"] = true, ["chain"] = true, ["dns"] = true, ["uri"] = true };
    }

    private static void ReplaceLegacyMatchers(string message, JsonObject json)
    {
        switch (message)
        {
            case "CertificateValidationContext" when json.Remove("match_subject_alt_names", out JsonNode? names):
                string type = ((string)names![0]!["exact"]!).StartsWith("spiffe:", StringComparison.Ordinal) ? "URI" : "DNS";
                json["match_typed_subject_alt_names"] = new JsonArray(
                    [.. names.AsArray().Select(name => new JsonObject { ["san_type"] = type, ["matcher"] = name!.DeepClone() })]);
                break;
            case "HeaderMatcher":
                foreach (string kind in new[] { "exact", "prefix", "suffix", "safe_regex" })
                {
                    if (json.Remove($"{kind}_match", out JsonNode? value)) json["string_match"] = new JsonObject { [kind] = value };
                }

                break;
            case "RegexMatcher":
                json.Remove("google_re2");
                break;
            case "WeightedCluster":
                json.Remove("total_weight");
                break;
        }
    }
}
