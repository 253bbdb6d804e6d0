using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Schema;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Builds listeners, filter chains and simple filters.</summary>
internal static class Listeners
{
    public const string Inbound = "INBOUND";
    public const string Outbound = "OUTBOUND";

    /// <summary>Builds a TCP listener, whose name ends with its address and port.</summary>
    /// <param name="direction"><see cref="Inbound"/>, <see cref="Outbound"/>, or null.</param>
    public static JsonObject Create(string prefix, string address, long port, string? direction, params IEnumerable<JsonObject> chains) =>
        Create($"{prefix}:{address}:{port}", Addresses.Socket(address, port), direction, chains);

    public static JsonObject Create(string name, JsonObject address, string? direction, params IEnumerable<JsonObject> chains) =>
        new() { ["name"] = name, ["address"] = address, ["filter_chains"] = chains.ToJsonArray(), ["traffic_direction"] = direction };

    /// <summary>Spreads the listener's connections evenly over Envoy's threads if the mode is <c>exact_balance</c>.</summary>
    public static void SetBalancing(JsonObject listener, string mode)
    {
        if (mode == "exact_balance") listener["connection_balance_config"] = new JsonObject { [mode] = new JsonObject() };
    }

    /// <summary>Builds a filter chain from the filters that are not null.</summary>
    public static JsonObject FilterChain(params IEnumerable<JsonObject?> filters) => new() { ["filters"] = filters.ToJsonArray() };

    /// <summary>Builds a listener, network or HTTP filter. Envoy finds filters by type, so even an empty config is typed.</summary>
    /// <param name="name">The name after <c>envoy.filters.</c>, such as <c>network.sni_cluster</c>.</param>
    /// <param name="message">The name of the config message, without its package.</param>
    public static JsonObject Filter(string name, string message, JsonObject? fields = null) => new()
    {
        ["name"] = $"envoy.filters.{name}",
        ["typed_config"] = ProtoJson.Any($"envoy.extensions.filters.{name}.v3.{message}", fields),
    };

    /// <summary>Builds the listener filter that restores the destination of a connection that iptables has redirected.</summary>
    public static JsonObject OriginalDestinationFilter() => Filter("listener.original_dst", "OriginalDst");

    public static JsonObject TcpProxy(string statPrefix, string cluster) =>
        Filter("network.tcp_proxy", "TcpProxy", new JsonObject { ["stat_prefix"] = CleanStatPrefix(statPrefix), ["cluster"] = cluster });

    /// <summary>Replaces colons, which separate a metric's name from its value in statsd.</summary>
    public static string CleanStatPrefix(string prefix) => prefix.Replace(':', '_');
}
