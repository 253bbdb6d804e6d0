using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Schema;

namespace Consul.Fast.Daemon.Envoy.EscapeHatches;

/// <summary>Rewrites valid proto3 JSON into the form that the generators produce.</summary>
internal static class UserJson
{
    /// <summary>Renames the fields to snake case, removes null fields, and adds the typed configs that current Envoy requires.</summary>
    public static void Normalize(ProtoType? type, JsonNode? node)
    {
        if (type?.Name == ProtoType.Any) type = ProtoType.Find(ProtoJson.GetMessageName(node)!);
        if (type is not { IsWellKnown: false, EnumValues: null } || node is not JsonObject json) return;
        KeyValuePair<string, JsonNode?>[] members = [.. json];
        json.Clear();
        foreach ((string name, JsonNode? value) in members)
        {
            if (value is null) continue;
            ProtoField? field = type.FindField(name);
            json[field?.Name ?? name] = value;
            IEnumerable<JsonNode?> items = field switch
            {
                { IsList: true } => value.AsArray(),
                { MapKey: not null } => value.AsObject().Select(static entry => entry.Value),
                _ => [value],
            };
            foreach (JsonNode? item in items) Normalize(field?.Type, item);
        }

        if (type.Name.EndsWith("Filter", StringComparison.Ordinal) && type.FindField("typed_config") is not null
            && json["config_discovery"] is null && FindFilterType((string?)json["name"]) is { } message)
        {
            json["typed_config"] ??= ProtoJson.Any($"envoy.extensions.filters.{message}");
        }
    }

    /// <summary>Knows the filters that Consul 1.10 configures by name alone, and their former names.</summary>
    private static string? FindFilterType(string? name) => name switch
    {
        "envoy.filters.http.router" or "envoy.router" => "http.router.v3.Router",
        "envoy.filters.http.grpc_http1_bridge" or "envoy.grpc_http1_bridge" => "http.grpc_http1_bridge.v3.Config",
        "envoy.filters.listener.tls_inspector" or "envoy.listener.tls_inspector" => "listener.tls_inspector.v3.TlsInspector",
        "envoy.filters.listener.original_dst" or "envoy.listener.original_dst" => "listener.original_dst.v3.OriginalDst",
        "envoy.filters.network.sni_cluster" => "network.sni_cluster.v3.SniCluster",
        _ => null,
    };
}
