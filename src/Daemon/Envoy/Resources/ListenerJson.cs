using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Schema;

namespace Consul.Fast.Daemon.Envoy.Resources;

/// <summary>Finds and edits the parts of a listener whose JSON fits the schema and is in snake case.</summary>
internal static class ListenerJson
{
    public const string ConnectionManager = "envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager";

    /// <summary>Returns all filter chains, including the default one.</summary>
    public static IEnumerable<JsonObject> GetFilterChains(JsonObject listener) =>
        GetItems(listener, "filter_chains").Append(listener["default_filter_chain"]).OfType<JsonObject>();

    /// <summary>Returns the settings of the connection manager that ends the chain, or null if another filter ends it.</summary>
    public static JsonObject? FindConnectionManager(JsonObject chain) =>
        GetItems(chain, "filters").LastOrDefault()?["typed_config"] is JsonObject config
        && ProtoJson.GetMessageName(config) == ConnectionManager ? config : null;

    /// <summary>Returns the names of the route configurations that the listener loads through RDS.</summary>
    public static IEnumerable<string> GetRouteNames(JsonObject listener) => GetFilterChains(listener)
        .Select(FindConnectionManager).Append(listener["api_listener"]?["api_listener"])
        .Select(static manager => (string?)manager?["rds"]?["route_config_name"]).OfType<string>().Distinct();

    /// <summary>Returns whether a filter chain requires a client certificate.</summary>
    public static bool IsProtected(JsonObject listener) => GetFilterChains(listener).Any(static chain =>
        chain["transport_socket"]?["typed_config"]?["require_client_certificate"]?.GetValueKind() == JsonValueKind.True);

    /// <summary>Removes the loggers of the listener and of its filters, and returns whether there were any.</summary>
    public static bool RemoveAccessLogs(JsonObject listener) => GetFilterChains(listener)
        .SelectMany(static chain => GetItems(chain, "filters")).Select(static filter => filter["typed_config"]).OfType<JsonObject>()
        .Append(listener).Aggregate(false, static (hadLogs, owner) => owner.Remove("access_log") || hadLogs);

    /// <summary>Returns the messages in a list field, which may be absent.</summary>
    public static IEnumerable<JsonObject> GetItems(JsonObject? message, string field) =>
        (message?[field] as JsonArray ?? []).OfType<JsonObject>();
}
