using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;

namespace Consul.Fast.Daemon.Envoy.Rbac;

/// <summary>
/// Builds every message that holds RBAC rules. Envoy allows everything if the field <c>rules</c> is absent, and denies everything if the
/// field is empty, so no method can omit it.
/// </summary>
internal static class RbacFilters
{
    private const string HttpName = "envoy.filters.http.rbac";
    private const string HttpMessage = "envoy.extensions.filters.http.rbac.v3.RBAC";
    private const string NetworkName = "envoy.filters.network.rbac";
    private const string NetworkMessage = "envoy.extensions.filters.network.rbac.v3.RBAC";

    /// <summary>The name of the network filter that ECDS delivers, and of its resource.</summary>
    private const string DiscoveredName = "intentions";

    public static JsonObject CreateHttpFilter(JsonObject rules) =>
        new() { ["name"] = HttpName, ["typed_config"] = ProtoJson.Any(HttpMessage, CreateConfig(rules)) };

    /// <summary>Builds the <c>typed_per_filter_config</c> that replaces the rules of the HTTP filter.</summary>
    public static JsonObject CreateOverride(JsonObject rules) =>
        new() { [HttpName] = ProtoJson.Any(HttpMessage + "PerRoute", new JsonObject { ["rbac"] = CreateConfig(rules) }) };

    public static JsonObject CreateNetworkFilter(JsonObject rules) => CreateNetworkFilter(NetworkName, rules);

    /// <summary>
    /// Builds a network filter that denies identities with a separator of <c>x-forwarded-client-cert</c>. Envoy does not quote a URI in
    /// that header, so the next proxy would take the service <c>web;DNS=x</c> for <c>web</c>.
    /// </summary>
    public static JsonObject CreatePeerIdentityFilter(EnvoyVersion version)
    {
        var name = new JsonObject { ["safe_regex"] = Matchers.Regex("^spiffe://.*[,;].*$", version) };
        var policy = new JsonObject
        {
            ["permissions"] = new JsonArray(new JsonObject { ["any"] = true }),
            ["principals"] = new JsonArray(RbacPrincipals.MatchCertificate(name)),
        };
        var rules = new JsonObject { ["action"] = "DENY", ["policies"] = new JsonObject { ["ambiguous"] = policy } };
        return CreateNetworkFilter(NetworkName, rules, statPrefix: "peer_identity");
    }

    /// <summary>Builds a network filter that gets its rules from the resource of <see cref="CreateExtensionConfig"/>.</summary>
    public static JsonObject CreateDiscoveredFilter(JsonObject configSource) => new()
    {
        ["name"] = DiscoveredName,
        ["config_discovery"] = new JsonObject
        {
            ["config_source"] = configSource,
            ["type_urls"] = new JsonArray(ResourceType.UrlPrefix + NetworkMessage),
        },
    };

    public static JsonObject CreateExtensionConfig(JsonObject rules) => CreateNetworkFilter(DiscoveredName, rules);

    private static JsonObject CreateNetworkFilter(string name, JsonObject rules, string statPrefix = "connect_authz")
    {
        JsonObject config = CreateConfig(rules);
        config["stat_prefix"] = statPrefix;
        return new JsonObject { ["name"] = name, ["typed_config"] = ProtoJson.Any(NetworkMessage, config) };
    }

    /// <summary>The encoder skips null members, so null must not get that far.</summary>
    private static JsonObject CreateConfig(JsonObject rules) =>
        new() { ["rules"] = rules ?? throw new ArgumentNullException(nameof(rules)) };
}
