using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Rbac;

/// <summary>Makes inbound filter chains enforce the intentions of one destination.</summary>
/// <param name="intentions">Highest precedence first.</param>
internal sealed class IntentionEnforcer(
    IMeshSnapshot snapshot, IReadOnlyList<Intention> intentions, MeshConfigEntry? mesh, EnvoyVersion version)
{
    /// <summary>Puts an RBAC filter before the other filters. A chain without a connection manager gets the network filter.</summary>
    /// <param name="isHttp">Whether the destination's protocol is HTTP, HTTP/2 or gRPC.</param>
    public void Protect(JsonObject filterChain, bool isHttp)
    {
        if (!isHttp || ListenerJson.FindConnectionManager(filterChain) is not { } manager)
        {
            var config = new JsonObject { ["stat_prefix"] = "connect_authz", ["rules"] = BuildRules(isHttp: false) };
            Insert(filterChain, "filters", CreateFilter("network", config));
            return;
        }

        JsonObject filter = CreateFilter("http", new() { ["rules"] = BuildRules(isHttp: true) });
        Insert(manager, "http_filters", filter);
        // The filters of an upgrade replace the connection manager's filters.
        foreach (JsonObject upgrade in ListenerJson.GetItems(manager, "upgrade_configs"))
        {
            if (upgrade["filters"] is JsonArray { Count: > 0 }) Insert(upgrade, "filters", filter.DeepClone());
        }

        NormalizeRequests(manager, mesh?.Http?.Incoming?.RequestNormalization ?? new());
    }

    /// <summary>Without normalization, a request for <c>/x/../admin</c> would avoid a rule for <c>/admin</c>.</summary>
    private static void NormalizeRequests(JsonObject manager, RequestNormalizationMeshConfig settings)
    {
        manager["normalize_path"] = !settings.InsecureDisablePathNormalization;
        if (settings.MergeSlashes) manager["merge_slashes"] = true;
        if (settings.PathWithEscapedSlashesAction is { Length: > 0 } slashes) manager["path_with_escaped_slashes_action"] = slashes;
        if (settings.HeadersWithUnderscoresAction is { Length: > 0 } underscores)
            (manager["common_http_protocol_options"] ??= new JsonObject())["headers_with_underscores_action"] = underscores;
    }

    private static JsonObject CreateFilter(string layer, JsonObject config) => new()
    {
        ["name"] = $"envoy.filters.{layer}.rbac",
        ["typed_config"] = ProtoJson.Any($"envoy.extensions.filters.{layer}.rbac.v3.RBAC", config),
    };

    /// <summary>As in Consul, only the gRPC filters stay ahead of RBAC, so that they also count and translate denied requests.</summary>
    private static void Insert(JsonObject message, string field, JsonNode filter)
    {
        int position = ListenerJson.GetItems(message, field).TakeWhile(IsGrpcFilter).Count();
        (message[field] ??= new JsonArray()).AsArray().Insert(position, filter);
    }

    private static bool IsGrpcFilter(JsonObject filter) => ProtoJson.GetMessageName(filter["typed_config"])
        is "envoy.extensions.filters.http.grpc_stats.v3.FilterConfig" or "envoy.extensions.filters.http.grpc_http1_bridge.v3.Config";

    /// <summary>Intentions for cluster peers are left out: no peer's CA is trusted, so its services cannot connect.</summary>
    private JsonObject BuildRules(bool isHttp) => new RbacRules(snapshot.Agent.IntentionsAllowByDefault, version)
        .Build(intentions.Where(static intention => intention.SourcePeer.Length == 0).Select(DenyIfJwtIsRequired), isHttp);

    private Intention DenyIfJwtIsRequired(Intention intention)
    {
        if (intention.Jwt is null && !(intention.Permissions ?? []).Any(static permission => permission.Jwt is not null)) return intention;
        snapshot.Warn($"the intention from {GoText.Quote(intention.SourceName)} to {GoText.Quote(intention.DestinationName)} "
            + "denies all requests, because JWT requirements are not supported");
        return intention with { Action = SourceIntention.Deny, Permissions = null };
    }
}
