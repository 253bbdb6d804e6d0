using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Translates the router and splitters of a discovery chain to routes.</summary>
/// <param name="version">Selects the current or the deprecated form of matchers and weights.</param>
/// <param name="clusterName">Names the cluster of a target. Null for the names of <see cref="ChainClusters"/>.</param>
internal sealed class ChainRoutes(CompiledDiscoveryChain chain, EnvoyVersion version, Func<DiscoveryTarget, string>? clusterName = null)
{
    private readonly bool _normalizesPaths;

    /// <summary>Translates for a connection manager with <see cref="ConnectionManagers.WithNormalization"/>.</summary>
    public ChainRoutes(CompiledDiscoveryChain chain, ProxyContext proxy, Func<DiscoveryTarget, string>? clusterName = null)
        : this(chain, proxy.Version, clusterName) =>
        _normalizesPaths = proxy.Mesh.Http?.Incoming?.RequestNormalization is not { InsecureDisablePathNormalization: true };

    /// <summary>The router's routes, or one route for all requests if the chain has no router.</summary>
    public IReadOnlyList<DiscoveryRoute> Definitions => chain.GetNode(chain.StartNode).Routes ?? [new(null, chain.StartNode)];

    /// <summary>Omits a route with a match or a rewrite that Envoy rejects, so that the other routes work.</summary>
    public JsonArray CreateAll() =>
        Definitions.Where(static route => !EnvoyValues.FindProblems(route.Definition).Any()).Select(Create).ToJsonArray();

    public JsonObject Create(DiscoveryRoute definition)
    {
        DiscoveryGraphNode next = chain.GetNode(definition.NextNode);
        ServiceRouteDestination destination = definition.Definition?.Destination ?? new();
        ServiceRouteHttpMatch match = definition.Definition?.Match?.Http ?? new();
        if (_normalizesPaths)
        {
            match = match with
            {
                PathExact = RequestPaths.Normalize(match.PathExact),
                PathPrefix = RequestPaths.Normalize(match.PathPrefix),
            };
        }

        JsonObject action = next.Splits is { } splits
            ? new JsonObject { ["weighted_clusters"] = WeightedClusters(splits) } : new JsonObject { ["cluster"] = NameCluster(next) };

        if (destination.PrefixRewrite.Length > 0) Rewrite(action, match, destination.PrefixRewrite);
        action["timeout"] = Timeout(destination.RequestTimeoutNs) ?? Timeout(next.Resolver?.RequestTimeoutNs ?? 0);
        action["idle_timeout"] = Timeout(destination.IdleTimeoutNs);
        action["retry_policy"] = RetryPolicy(destination);
        action["hash_policy"] = HashPolicies(next.LoadBalancer);

        var route = new JsonObject { ["match"] = Match(match), ["route"] = action };
        HeaderModifiers.Apply(route, destination.RequestHeaders, destination.ResponseHeaders, version);
        return route;
    }

    /// <summary>Builds the <c>hash_policy</c> of a route, or returns null if the load balancer does not hash.</summary>
    public static JsonArray? HashPolicies(LoadBalancer? balancer) =>
        balancer is { Policy: "ring_hash" or "maglev", HashPolicies: { } policies } ? policies.Select(Translate).ToJsonArray() : null;

    /// <summary>Envoy's <c>prefix_rewrite</c> would turn <c>/api/cart</c> into <c>//cart</c> if <c>/api</c> becomes <c>/</c>.</summary>
    private void Rewrite(JsonObject action, ServiceRouteHttpMatch match, string replacement)
    {
        // A prefix can include the query, but a pattern cannot.
        if (!replacement.EndsWith('/') || match.PathPrefix is "" or [.., '/'] || match.PathPrefix.Contains('?', StringComparison.Ordinal))
        {
            action["prefix_rewrite"] = replacement;
            return;
        }

        // The prefix also matches /api../admin, which must not leave the folder that replaces it.
        string end = replacement == "/" ? "/?" : @"(?:\.\.(?:/|$)|/)?";
        action["regex_rewrite"] = new JsonObject
        {
            ["pattern"] = Matchers.Regex($"{(match.CaseInsensitive ? "(?i)" : "")}^{Matchers.EscapeRegex(match.PathPrefix)}{end}", version),
            ["substitution"] = replacement.Replace(@"\", @"\\", StringComparison.Ordinal),
        };
    }

    private JsonObject Match(ServiceRouteHttpMatch http)
    {
        JsonObject match = http switch
        {
            { PathExact.Length: > 0 } => new() { ["path"] = http.PathExact },
            { PathPrefix.Length: > 0 } => new() { ["prefix"] = http.PathPrefix },
            { PathRegex.Length: > 0 } => new() { ["safe_regex"] = Matchers.Regex(http.PathRegex, version) },
            _ => new() { ["prefix"] = "/" },
        };
        match["case_sensitive"] = http.CaseInsensitive ? false : null;
        match["headers"] = (http.Header ?? []).Select(header => Matchers.Header(header, version))
            .Append(http.Methods is { Count: > 0 } methods ? Matchers.Methods(methods, version) : null).ToJsonArray();
        match["query_parameters"] = http.QueryParam?.Select(MatchParameter).ToJsonArray();
        return match;
    }

    private JsonObject MatchParameter(HttpQueryMatch parameter) => parameter switch
    {
        { Exact.Length: > 0 } => new() { ["name"] = parameter.Name, ["string_match"] = new JsonObject { ["exact"] = parameter.Exact } },
        { Regex.Length: > 0 } => new()
        {
            ["name"] = parameter.Name,
            ["string_match"] = new JsonObject { ["safe_regex"] = Matchers.Regex(parameter.Regex, version) },
        },
        _ => new() { ["name"] = parameter.Name, ["present_match"] = true },
    };

    private JsonObject WeightedClusters(IReadOnlyList<DiscoverySplit> splits) => new()
    {
        ["clusters"] = splits.Select(split =>
        {
            var cluster = new JsonObject { ["name"] = NameCluster(chain.GetNode(split.NextNode)), ["weight"] = ScaleWeight(split) };
            HeaderModifiers.Apply(cluster, split.Definition?.RequestHeaders, split.Definition?.ResponseHeaders, version);
            return cluster;
        }).ToJsonArray(),
        // The rounded weights of nested splitters may not add up to 100%.
        ["total_weight"] = version.NeedsLegacyMatchers ? splits.Sum(static split => (long)ScaleWeight(split)) : null,
    };

    private string NameCluster(DiscoveryGraphNode node) => (clusterName ?? chain.GetClusterName)(chain.GetTarget(node));

    /// <summary>Converts a percentage to hundredths of a percent.</summary>
    private static int ScaleWeight(DiscoverySplit split) => (int)Math.Round(split.Weight * 100.0);

    /// <summary>Zero keeps Envoy's default, and a negative value disables the timeout.</summary>
    private static string? Timeout(long nanoseconds) => nanoseconds == 0 ? null : ProtoJson.Duration(Math.Max(nanoseconds, 0));

    private static JsonObject? RetryPolicy(ServiceRouteDestination destination)
    {
        List<string> conditions = [.. destination.RetryOn ?? []];
        if (destination.RetryOnConnectFailure) conditions.Add("connect-failure");
        if (destination.RetryOnStatusCodes is { Count: > 0 }) conditions.Add("retriable-status-codes");
        return conditions.Count == 0 && destination.NumRetries == 0 ? null : new JsonObject
        {
            ["retry_on"] = string.Join(',', conditions.Distinct()),
            ["num_retries"] = destination.NumRetries > 0 ? destination.NumRetries : null,
            ["retriable_status_codes"] = destination.RetryOnStatusCodes?.Select(static code => (JsonNode)code).ToJsonArray(),
        };
    }

    /// <returns>Null for a policy without a field, which config entries allow.</returns>
    private static JsonObject? Translate(HashPolicy policy)
    {
        JsonObject? translated = policy switch
        {
            { SourceIp: true } => new() { ["connection_properties"] = new JsonObject { ["source_ip"] = true } },
            { Field: "header" } => new() { ["header"] = new JsonObject { ["header_name"] = policy.FieldValue } },
            { Field: "query_parameter" } => new() { ["query_parameter"] = new JsonObject { ["name"] = policy.FieldValue } },
            { Field: "cookie" } => new()
            {
                ["cookie"] = new JsonObject
                {
                    ["name"] = policy.FieldValue,
                    ["path"] = policy.CookieConfig?.Path,
                    // With a TTL of zero, Envoy generates a session cookie; without a TTL, it generates no cookie.
                    ["ttl"] = policy.CookieConfig is { Session: true } ? ProtoJson.Duration(0) : Timeout(policy.CookieConfig?.TtlNs ?? 0),
                },
            },
            _ => null,
        };
        translated?["terminal"] = policy.Terminal;
        return translated;
    }
}
