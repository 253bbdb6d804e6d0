using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Mesh;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Rbac;

/// <summary>
/// Translates intentions, of which the first match decides, into RBAC policies, which have no order. The policies list the exceptions to
/// the default action, and each excludes what takes precedence over it.
/// </summary>
internal sealed class RbacRules(bool defaultAllow, EnvoyVersion version)
{
    private const string AnySegment = "[^/]+";

    /// <param name="intentions">Local sources only, highest precedence first.</param>
    /// <param name="isHttp">Whether permissions can be evaluated. Otherwise an intention with permissions denies.</param>
    public JsonObject Build(IEnumerable<Intention> intentions, bool isHttp)
    {
        var policies = new JsonObject();
        var connectionPrincipals = new List<JsonNode?>();
        var earlierSources = new List<string>();
        foreach ((string source, JsonArray requests, bool isLayer7) in FindExceptions(intentions, isHttp))
        {
            if (requests.Count > 0)
            {
                JsonNode principal = source == ConfigEntryKinds.Wildcard ? MatchOtherSources(earlierSources) : MatchSource(source);
                string name = $"consul-intentions-layer7-{policies.Count + connectionPrincipals.Count}";
                if (isLayer7) policies[name] = Policy([principal], requests);
                else connectionPrincipals.Add(principal);
            }

            earlierSources.Add(source);
        }

        if (connectionPrincipals.Count > 0) policies["consul-intentions-layer4"] = Policy([.. connectionPrincipals], new(MatchAll([])));
        return new JsonObject { ["action"] = defaultAllow ? "DENY" : "ALLOW", ["policies"] = policies };
    }

    /// <inheritdoc cref="Build"/>
    public AccessSummary Summarize(IEnumerable<Intention> intentions, bool isHttp) => new(
        defaultAllow,
        FindExceptions(intentions, isHttp).ToDictionary(
            static found => found.Source, static found => found.Requests.Select(static matcher => matcher!.ToJsonString()).ToArray()));

    /// <summary>Returns each source's matchers of the requests that differ from the default action, highest precedence first.</summary>
    private IEnumerable<(string Source, JsonArray Requests, bool IsLayer7)> FindExceptions(IEnumerable<Intention> intentions, bool isHttp)
    {
        foreach (Intention intention in intentions.DistinctBy(static intention => intention.SourceName))
        {
            if (isHttp && intention.Permissions is { Count: > 0 } permissions)
            {
                yield return (intention.SourceName, MatchExceptions(permissions), true);
            }
            else
            {
                bool isException = IsException(intention.Permissions is { Count: > 0 } ? SourceIntention.Deny : intention.Action);
                yield return (intention.SourceName, isException ? new JsonArray(MatchAll([])) : [], false);
            }

            // The wildcard matches every source, so the intentions after it never apply.
            if (intention.SourceName == ConfigEntryKinds.Wildcard) yield break;
        }
    }

    private static JsonObject Policy(JsonNode?[] principals, JsonArray permissions) =>
        new() { ["principals"] = new JsonArray(principals), ["permissions"] = permissions };

    private bool IsException(string action) => (action == SourceIntention.Allow) != defaultAllow;

    private JsonObject MatchOtherSources(List<string> excluded)
    {
        JsonObject any = MatchSource(ConfigEntryKinds.Wildcard);
        if (excluded.Count == 0) return any;
        JsonNode[] ids = [any, .. Enumerable.Reverse(excluded).Select(source => new JsonObject { ["not_id"] = MatchSource(source) })];
        return new JsonObject { ["and_ids"] = new JsonObject { ["ids"] = new JsonArray(ids) } };
    }

    /// <summary>Matches the URI in the source's certificate, in any trust domain and datacenter.</summary>
    private JsonObject MatchSource(string source)
    {
        string service = source == ConfigEntryKinds.Wildcard ? AnySegment : Matchers.EscapeRegex(UriPath.Escape(source));
        string pattern = $"^spiffe://{AnySegment}/ns/{SpiffeService.DefaultNamespace}/dc/{AnySegment}/svc/{service}$";
        var name = new JsonObject { ["safe_regex"] = Matchers.Regex(pattern, version) };
        return new JsonObject { ["authenticated"] = new JsonObject { ["principal_name"] = name } };
    }

    /// <summary>Matches the requests whose first matching permission differs from the default action.</summary>
    private JsonArray MatchExceptions(IReadOnlyList<IntentionPermission> permissions) => new(
    [
        .. permissions.Index().Where(entry => IsException(entry.Item.Action)).Select(entry => MatchAll(
        [
            MatchRequest(entry.Item.Http),
            .. permissions.Take(entry.Index).Reverse().Select(earlier => new JsonObject { ["not_rule"] = MatchRequest(earlier.Http) }),
        ])),
    ]);

    private JsonNode MatchRequest(IntentionHttpPermission? http)
    {
        JsonObject? path = http switch
        {
            { PathExact.Length: > 0 } => new() { ["exact"] = http.PathExact },
            { PathPrefix.Length: > 0 } => new() { ["prefix"] = http.PathPrefix },
            { PathRegex.Length: > 0 } => new() { ["safe_regex"] = Matchers.Regex(http.PathRegex, version) },
            _ => null,
        };
        var rules = new List<JsonNode>();
        if (path is not null) rules.Add(new JsonObject { ["url_path"] = new JsonObject { ["path"] = path } });
        foreach (HttpHeaderMatch header in http?.Header ?? []) rules.Add(new JsonObject { ["header"] = Matchers.Header(header, version) });
        if (http?.Methods is { Count: > 0 } methods) rules.Add(new JsonObject { ["header"] = Matchers.Methods(methods, version) });
        return MatchAll([.. rules]);
    }

    private static JsonNode MatchAll(JsonNode[] rules) => rules switch
    {
        [] => new JsonObject { ["any"] = true },
        [var only] => only,
        _ => new JsonObject { ["and_rules"] = new JsonObject { ["rules"] = new JsonArray(rules) } },
    };
}
