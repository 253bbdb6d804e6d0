using System.Text.Json;
using System.Text.RegularExpressions;

namespace Consul.Fast.Cluster.Tests;

/// <summary>The requests for each route that has an <c>index</c> parameter in the API reference.</summary>
internal static partial class BlockingRoutes
{
    /// <summary>A line has a route and the queries with which it is requested besides the empty one.</summary>
    private const string Watched = """
        /v1/kv/{key} ?recurse ?keys&separator=/
        /v1/kv-history/{prefix} ?recurse
        /v1/session/info/{session}
        /v1/session/node/{node}
        /v1/session/list
        /v1/health/service/{service} ?passing ?tag=a ?node-meta=rack:a ?cached
        /v1/health/connect/{service} ?passing ?merge-central-config
        /v1/health/ingress/{service}
        /v1/health/checks/{service} ?node-meta=rack:a
        /v1/health/node/{node}
        /v1/health/state/{state} ?node-meta=rack:a
        /v1/catalog/nodes ?node-meta=rack:a
        /v1/catalog/services ?node-meta=rack:a ?filter=ServicePort==1
        /v1/catalog/service/{service} ?tag=a
        /v1/catalog/connect/{service} ?merge-central-config
        /v1/catalog/node/{nodeOrId}
        /v1/catalog/node-services/{node} ?merge-central-config
        /v1/catalog/gateway-services/{gateway}
        /v1/query
        /v1/query/{query}
        /v1/coordinate/nodes
        /v1/coordinate/node/{node}
        /v1/operator/usage
        /v1/acl/tokens ?policy={policy}
        /v1/acl/token/self
        /v1/acl/token/{accessor} ?expanded
        /v1/acl/policies
        /v1/acl/policy/{policy}
        /v1/acl/policy/name/{name}
        /v1/acl/roles
        /v1/acl/role/{role}
        /v1/acl/role/name/{name}
        /v1/acl/auth-methods
        /v1/acl/auth-method/{name}
        /v1/acl/binding-rules
        /v1/acl/binding-rule/{rule}
        /v1/config/{kind}
        /v1/config/{kind}/{service}
        /v1/discovery-chain/{service}
        /v1/connect/intentions
        /v1/connect/intentions/match?by=destination&name={service}
        /v1/connect/ca/roots
        /v1/agent/connect/ca/roots
        /v1/peerings
        /v1/peering/{name}
        /v1/exported-services
        /v1/internal/ui/services ?summary
        /v1/internal/ui/nodes ?summary
        /v1/internal/ui/node/{node}
        /v1/internal/ui/exported-services?peer={name}
        /v1/internal/ui/keys?prefix={prefix}
        /v1/internal/ui/catalog-overview
        /v1/internal/ui/service-topology/{service}?kind=
        /v1/internal/ui/gateway-services-nodes/{gateway}
        /v1/internal/ui/gateway-intentions/{gateway}
        /v1/internal/federation-states
        /v1/internal/federation-state/{datacenter}
        /v1/internal/federation-states/mesh-gateways
        /v1/acl/info/{secret}
        /v1/acl/list
        """;

    /// <summary>A request for each of the other routes. Their indexes follow other rules.</summary>
    public static readonly string[] Unwatched =
    [
        // The fault run checks that streams deliver every commit.
        "/v1/stream/kv/x?recurse", "/v1/stream/health/service/x", "/v1/kv/x?recurse&changes",
        // The index deliberately covers the rules, but not their totals.
        "/v1/operator/kv-history",
        // The agent serves these from its own state, with a hash or an index of its own.
        "/v1/event/list", "/v1/agent/service/x", "/v1/agent/connect/ca/leaf/x",
    ];

    private static IEnumerable<string[]> Lines => Watched.Split('\n').Select(static line => line.Split(' '));

    /// <summary>Returns the documented routes that are in neither list.</summary>
    public static string[] FindUnlisted()
    {
        using var api = JsonDocument.Parse(File.ReadAllText(Path.Combine(Checkout.Root(), "docs/reference/openapi.json")));
        IEnumerable<string> listed = Lines.Select(static words => Generalize(words[0].Split('?')[0]));
        return
        [
            .. api.RootElement.GetProperty("paths").EnumerateObject()
                .Where(static path => path.Value.TryGetProperty("get", out JsonElement get) && get.TryGetProperty("parameters", out JsonElement all)
                    && IndexParameter().IsMatch(all.GetRawText()))
                .Select(static path => Generalize(path.Name)).Except(listed)
                .Except(Unwatched.Select(static target => target.Split('?')[0].Replace("/x", "/*", StringComparison.Ordinal))),
        ];
    }

    /// <param name="values">The values of each placeholder.</param>
    public static IEnumerable<string> ListTargets(IReadOnlyDictionary<string, string[]> values) =>
        Lines.SelectMany(static words => words.Skip(1).Prepend(""), static (words, query) => words[0] + query).SelectMany(each => Expand(each, values));

    private static IEnumerable<string> Expand(string target, IReadOnlyDictionary<string, string[]> values) =>
        Placeholder().Match(target) is { Success: true } found
            ? values[found.Groups[1].Value].SelectMany(value => Expand(target.Replace(found.Value, value, StringComparison.Ordinal), values))
            : [target];

    private static string Generalize(string route) => Placeholder().Replace(route, "*");

    [GeneratedRegex(@"\{(\w+)\}")]
    private static partial Regex Placeholder();

    [GeneratedRegex("[\"/]index\"")]
    private static partial Regex IndexParameter();
}
