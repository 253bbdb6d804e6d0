using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Jwt;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Storage.ConfigEntries;
using static Consul.Fast.Daemon.Envoy.Rbac.RbacOperators;

namespace Consul.Fast.Daemon.Envoy.Rbac;

/// <summary>
/// Translates intentions, of which the first match decides, into RBAC policies, which have no order. The policies list the exceptions to
/// the default action, and each excludes what takes precedence over it.
/// </summary>
/// <remarks>A JWT requirement only narrows an allow: without the token, the request is denied, whatever the default action.</remarks>
internal sealed class RbacRules(bool defaultAllow, JwtProviders providers, TrustedPeers peers, EnvoyVersion version)
{
    /// <summary>Which requests a permission's matcher includes.</summary>
    private enum Breadth
    {
        /// <summary>Those that the permission names. Only this may be used to allow.</summary>
        Literal,

        /// <summary>Also the other spellings of the path's characters.</summary>
        Characters,

        /// <summary>Also the other spellings of the path's slashes, and requests without an inverted header.</summary>
        Widest,
    }

    /// <summary>Whether a denied path also matches with repeated or escaped slashes.</summary>
    public bool DeniesAnySlashes { get; init; }

    /// <param name="intentions">Highest precedence first. The sources of peers that are not trusted are skipped.</param>
    /// <param name="isHttp">Whether requests can be inspected. Otherwise an intention with permissions or a JWT denies.</param>
    public JsonObject Build(IEnumerable<Intention> intentions, bool isHttp)
    {
        var policies = new JsonObject();
        var principals = new RbacPrincipals(peers, isHttp, version);
        var connectionPrincipals = new List<JsonNode?>();
        var earlierSources = new Stack<RbacSource>();
        foreach ((RbacSource source, JsonArray requests, bool isLayer7, IntentionJwtRequirement? jwt) in FindExceptions(intentions, isHttp))
        {
            if (requests.Count > 0)
            {
                JsonNode principal = principals.Match(
                    source, source.IsWildcard ? earlierSources.Where(earlier => earlier.PeerDomain == source.PeerDomain) : []);
                if (jwt is not null) principal = MatchAll([principal, MatchToken(jwt, Id)], Id);
                string name = $"consul-intentions-layer7-{policies.Count + connectionPrincipals.Count}";
                if (isLayer7) policies[name] = Policy([principal], requests);
                else connectionPrincipals.Add(principal);
            }

            earlierSources.Push(source);
        }

        // A peer chooses its certificates and its route, and must not be able to avoid the intentions that deny it.
        if (defaultAllow && !peers.IsEmpty) connectionPrincipals.Add(principals.MatchUnidentified());
        if (connectionPrincipals.Count > 0) policies["consul-intentions-layer4"] = Policy([.. connectionPrincipals], new(MatchAll([])));
        return new JsonObject { ["action"] = defaultAllow ? "DENY" : "ALLOW", ["policies"] = policies };
    }

    /// <inheritdoc cref="Build"/>
    public AccessSummary Summarize(IEnumerable<Intention> intentions, bool isHttp)
    {
        Dictionary<RbacSource, string[]> exceptions = FindExceptions(intentions, isHttp).ToDictionary(
            static found => found.Source,
            found => found.Requests.Select(matcher => matcher!.ToJsonString() + Describe(found.Jwt)).ToArray());
        foreach (string domain in peers.Domains) exceptions.TryAdd(RbacSource.All(domain), []);
        return new AccessSummary(defaultAllow, exceptions);
    }

    private string Describe(IntentionJwtRequirement? jwt) => jwt is null ? "" : MatchToken(jwt, Id).ToJsonString();

    /// <summary>Returns the exceptions of each source, highest precedence first.</summary>
    private IEnumerable<SourceExceptions> FindExceptions(IEnumerable<Intention> intentions, bool isHttp)
    {
        HashSet<RbacSource> seen = [];
        foreach (Intention intention in intentions)
        {
            if ((intention.SourcePeer.Length == 0 ? "" : peers.Find(intention.SourcePeer)?.TrustDomain) is not { } domain) continue;
            var source = new RbacSource(domain, intention.SourceName);

            // A wildcard matches every source of its trust domain, so the later intentions for that domain never apply.
            if (!seen.Contains(RbacSource.All(domain)) && seen.Add(source)) yield return FindExceptions(source, intention, isHttp);
        }
    }

    private SourceExceptions FindExceptions(RbacSource source, Intention intention, bool isHttp)
    {
        bool isPerRequest = IntentionDecision.IsPerRequest(intention);
        if (!isHttp || !isPerRequest)
        {
            bool isException = IsException(isPerRequest ? SourceIntention.Deny : intention.Action);
            return new(source, isException ? new JsonArray(MatchAll([])) : [], IsLayer7: false);
        }

        IReadOnlyList<IntentionPermission> permissions = intention.Permissions ?? [];
        JsonArray requests = MatchExceptions(permissions);
        if (defaultAllow)
        {
            if (intention.Jwt is { } jwt) requests.Insert(0, MatchOthers(MatchToken(jwt, Rule)));
            return new(source, requests, IsLayer7: true);
        }

        bool isLayer7 = permissions.Count > 0;
        return new(source, isLayer7 ? requests : new JsonArray(MatchAll([])), isLayer7, intention.Jwt);
    }

    private static JsonObject Policy(JsonNode?[] principals, JsonArray permissions) =>
        new() { ["principals"] = new JsonArray(principals), ["permissions"] = permissions };

    private bool IsException(string action) => (action == SourceIntention.Allow) != defaultAllow;

    /// <summary>Matches the requests whose first matching permission differs from the default action.</summary>
    private JsonArray MatchExceptions(IReadOnlyList<IntentionPermission> permissions)
    {
        JsonArray exceptions = [];
        foreach ((int index, IntentionPermission permission) in permissions.Index())
        {
            JsonNode? token = permission is { Action: SourceIntention.Allow, Jwt: { } jwt } ? MatchToken(jwt, Rule) : null;
            if (token is null && !IsException(permission.Action)) continue;

            // A request that an earlier permission matches never reaches this one, whether it has that permission's token or not.
            // A matcher is widened only where that denies more.
            IEnumerable<JsonNode> earlier = permissions.Take(index).Reverse()
                .Select(other => MatchOthers(defaultAllow ? MatchRequest(other.Http, Breadth.Literal) : MatchDecided(other, permission)));
            JsonNode request = MatchAll([MatchRequest(permission.Http, defaultAllow ? Breadth.Widest : Breadth.Literal), .. earlier]);
            exceptions.Add(token is null ? request : MatchAll([request, defaultAllow ? MatchOthers(token) : token]));
        }

        return exceptions;
    }

    /// <summary>Matches what a permission allows, and every spelling of what it denies, even if only for lack of a token.</summary>
    /// <param name="later">The allow from which the result is excluded.</param>
    private JsonNode MatchDecided(IntentionPermission permission, IntentionPermission later)
    {
        JsonNode matched = MatchRequest(permission.Http, permission.Action == SourceIntention.Allow ? Breadth.Literal : Breadth.Widest);
        if (permission is not { Action: SourceIntention.Allow, Jwt: { } jwt }) return matched;
        // Allows for separate paths need no patterns for slashes, because the default action denies those spellings.
        bool mayOverlap = PathSpellings.MayOverlap(GetPath(permission.Http), GetPath(later.Http));
        JsonNode spellings = MatchRequest(permission.Http, mayOverlap ? Breadth.Widest : Breadth.Characters);
        return JsonNode.DeepEquals(matched, spellings)
            ? matched : MatchAny([matched, MatchAll([spellings, MatchOthers(MatchToken(jwt, Rule))])], Rule);
    }

    /// <returns>Empty unless the permission has an exact path or a prefix.</returns>
    private static string GetPath(IntentionHttpPermission? http) =>
        http is { PathExact.Length: > 0 } ? http.PathExact : http?.PathPrefix ?? "";

    /// <summary>Matches a valid token of any of the providers that has all the claims required for that provider.</summary>
    private JsonNode MatchToken(IntentionJwtRequirement jwt, string kind)
    {
        List<JsonNode> alternatives = [];
        foreach (IntentionJwtProvider required in jwt.Providers ?? [])
        {
            if (providers.Find(required.Name) is not { } provider) continue;
            IEnumerable<JsonNode> claims =
                (required.VerifyClaims ?? []).Select(claim => JwtFilter.MatchClaim(provider, claim.Path ?? [], claim.Value));
            alternatives.Add(MatchAll([JwtFilter.MatchClaim(provider, ["iss"], provider.Issuer), .. claims], kind));
        }

        return MatchAny([.. alternatives], kind);
    }

    private JsonNode MatchRequest(IntentionHttpPermission? http, Breadth breadth)
    {
        JsonNode? path = http switch
        {
            { PathExact.Length: > 0 } => MatchSpellings(http.PathExact, isPrefix: false, breadth),
            { PathPrefix.Length: > 0 } => MatchSpellings(http.PathPrefix, isPrefix: true, breadth),
            { PathRegex.Length: > 0 } => MatchPattern(http.PathRegex),
            _ => null,
        };
        var rules = new List<JsonNode>();
        if (path is not null) rules.Add(path);
        foreach (HttpHeaderMatch header in http?.Header ?? []) rules.Add(MatchHeader(header, breadth));
        if (http?.Methods is { Count: > 0 } methods) rules.Add(new JsonObject { ["header"] = Matchers.Methods(methods, version) });
        return MatchAll([.. rules]);
    }

    /// <summary>Envoy's <c>invert_match</c> never matches a missing header, unless the condition is its presence.</summary>
    private JsonObject MatchHeader(HttpHeaderMatch header, Breadth breadth) =>
        breadth == Breadth.Widest && header is { Invert: true, Present: false }
            ? MatchOthers(MatchHeader(header with { Invert = false }, breadth))
            : new JsonObject { ["header"] = Matchers.Header(header, version) };

    /// <summary>Matches a path both as it is written and as Envoy normalizes it. A deny of <c>/%7Ea</c> must apply to <c>/~a</c>.</summary>
    private JsonNode MatchSpellings(string path, bool isPrefix, Breadth breadth)
    {
        string kind = isPrefix ? "prefix" : "exact";
        List<JsonNode> matchers = [.. new[] { path, RequestPaths.Normalize(path) }.Distinct().Select(text => MatchPath(kind, text))];
        bool anySlashes = breadth == Breadth.Widest && DeniesAnySlashes;
        if (breadth != Breadth.Literal && PathSpellings.CreatePatterns(path, isPrefix, anySlashes) is [_, ..] patterns)
            matchers.Add(MatchAll([.. patterns.Select(MatchPattern)]));
        return MatchAny([.. matchers], Rule);
    }

    private JsonObject MatchPattern(string pattern) => MatchPath("safe_regex", Matchers.Regex(pattern, version));

    private static JsonObject MatchPath(string kind, JsonNode? value) =>
        new() { ["url_path"] = new JsonObject { ["path"] = new JsonObject { [kind] = value } } };

    /// <param name="Requests">The matchers of the source's requests that differ from the default action.</param>
    /// <param name="Jwt">The token that each of those requests must also have, if any.</param>
    private sealed record SourceExceptions(RbacSource Source, JsonArray Requests, bool IsLayer7, IntentionJwtRequirement? Jwt = null);
}
