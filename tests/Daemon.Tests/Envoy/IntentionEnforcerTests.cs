using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Sidecar;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Envoy;

public sealed class IntentionEnforcerTests : IDisposable
{
    private static readonly string[] s_sources =
        ["a", "a.b", "a-b", "a+", "aa", "a b", "a%20b", "a|aa", "(a)", "a$", "[a]", "a?", "é", @"a\"];
    private static readonly string[] s_paths = ["/", "/a", "/a/b", "/b"];
    private static readonly string[] s_values = ["x.y", "X.Y", "x-y", "ax.y", "x.yb", "z,x.y,z"];
    private static readonly string[] s_methods = ["GET", "PUT", "POST"];

    /// <summary>The last provider has no config entry.</summary>
    private static readonly string[] s_providers = ["p1", "p2", "missing"];

    private readonly FakeSnapshot _snapshot = new();

    public IntentionEnforcerTests() => _snapshot.Write(s_providers[..^1].Select(static name =>
        $$"""{"Kind":"jwt-provider","Name":"{{name}}","Issuer":"{{name}}","JSONWebKeySet":{"Local":{"Filename":"/keys"} } }"""));

    public void Dispose() => _snapshot.Dispose();

    [Fact]
    public void Policies_decide_like_the_first_matching_intention() => Gen.Int.Holds(
        seed =>
        {
            var random = new Random(seed);
            IReadOnlyList<Intention> intentions = IntentionList.Sorted(Enumerable.Range(0, random.Next(8))
                .Select(_ => CreateIntention(random)).DistinctBy(static i => (i.SourcePeer, i.SourceName, i.DestinationName)));
            (bool defaultAllow, bool isHttp) = (random.Next(2) == 0, random.Next(4) > 0);
            var version = new EnvoyVersion(Pick(random, [18, 22, 35]));
            _snapshot.Agent = _snapshot.Agent with { IntentionsAllowByDefault = defaultAllow };
            JsonObject chain = Protect(new(_snapshot, new(intentions, TrustedPeers.None), null, version), isHttp);
            JsonNode config = chain["filters"]![0]!["typed_config"]!;
            foreach (string source in s_sources.SelectMany(static source => Enumerable.Repeat(source, 4)))
            {
                RbacModel request = CreateRequest(new SpiffeService("td.consul", "dc2", source).ToString(), random);
                bool expected = Decide(IntentionDecision.Find(intentions, source, "web"), isHttp ? request : null) ?? defaultAllow;
                bool actual = isHttp ? request.IsAllowedByFilters(config["http_filters"]!) : request.IsAllowedBy(config["rules"]!);
                if (expected != actual) Assert.Fail($"{request} should be allowed: {expected}\n{config}");
            }
        },
        rounds: 500);

    [Theory]
    [InlineData("/%7Eann", "/~ann")]
    [InlineData("/a|b", "/a%7Cb")]
    public void Permission_applies_to_its_path_with_and_without_normalization(string written, string normalized)
    {
        string principal = new SpiffeService("td.consul", "dc1", "a").ToString();
        IntentionHttpPermission[] matches = [new() { PathExact = written }, new() { PathPrefix = written }];
        foreach ((IntentionHttpPermission match, bool defaultAllow) in matches.SelectMany(static match => new[] { (match, true), (match, false) }))
        {
            var permission = new IntentionPermission(defaultAllow ? "deny" : "allow", match);
            (JsonNode rules, _) = Translate([new() { SourceName = "a", DestinationName = "web", Permissions = [permission] }], defaultAllow, true);
            Assert.Equal((!defaultAllow, !defaultAllow, defaultAllow), (IsAllowed(written), IsAllowed(normalized), IsAllowed("/other")));

            bool IsAllowed(string path) => new RbacModel(principal, path, new Dictionary<string, string>()).IsAllowedBy(rules);
        }
    }

    [Fact]
    public void Loss_of_access_is_always_detected_and_for_connections_never_invented() => Gen.Int.Holds(
        seed =>
        {
            var random = new Random(seed);
            List<Intention> old = [.. Enumerable.Range(0, random.Next(6)).Select(_ => CreateIntention(random))];
            (bool defaultAllow, bool isHttp) = (random.Next(2) == 0, random.Next(2) == 0);
            (JsonNode before, AccessSummary summary) = Translate(old, defaultAllow, isHttp);
            bool nextDefault = defaultAllow ^ (random.Next(10) == 0);
            (JsonNode after, AccessSummary next) = Translate(Edit(old, random), nextDefault, isHttp);

            // The agent's certificate matches no source, so the default action applies to it.
            IEnumerable<string> principals = s_sources.Append("unnamed")
                .Select(static source => new SpiffeService("td.consul", "dc1", source).ToString()).Append("spiffe://td.consul/agent/client");
            RbacModel? loser = principals
                .SelectMany(principal => Enumerable.Range(0, isHttp ? 8 : 1).Select(_ => CreateRequest(principal, random)))
                .FirstOrDefault(request => request.IsAllowedBy(before) && !request.IsAllowedBy(after));
            if (loser is not null && !summary.MayLoseAccess(next)) Assert.Fail($"{loser} has lost access:\n{before}\n{after}");
            if (!isHttp && nextDefault == defaultAllow) Assert.Equal(loser is not null, summary.MayLoseAccess(next));
            Assert.Equal(
                summary.MayLoseAccess(next), PublicListener.DescribePart(summary).Digest.MayLoseAccess(PublicListener.DescribePart(next)));
            Assert.False(summary.MayLoseAccess(summary) || AccessSummary.DenyAll.MayLoseAccess(next));
        },
        rounds: 300);

    [Fact]
    public void Paths_are_normalized_unless_the_mesh_entry_disables_it()
    {
        JsonNode Manager(RequestNormalizationMeshConfig? settings)
        {
            var entry = new MeshConfigEntry { Http = new() { Incoming = new() { RequestNormalization = settings } } };
            return Protect(new(_snapshot, new([], TrustedPeers.None), entry, EnvoyVersion.Latest), isHttp: true)["filters"]![0]!["typed_config"]!;
        }

        Assert.True((bool)Manager(null)["normalize_path"]!);
        JsonNode manager = Manager(new()
        {
            InsecureDisablePathNormalization = true,
            MergeSlashes = true,
            PathWithEscapedSlashesAction = "UNESCAPE_AND_FORWARD",
            HeadersWithUnderscoresAction = "DROP_HEADER",
        });
        Assert.False((bool)manager["normalize_path"]!);
        Assert.True((bool)manager["merge_slashes"]!);
        Assert.Equal("UNESCAPE_AND_FORWARD", (string?)manager["path_with_escaped_slashes_action"]);
        Assert.Equal("DROP_HEADER", (string?)manager["common_http_protocol_options"]!["headers_with_underscores_action"]);
    }

    private (JsonNode Rules, AccessSummary Summary) Translate(IEnumerable<Intention> intentions, bool defaultAllow, bool isHttp)
    {
        _snapshot.Agent = _snapshot.Agent with { IntentionsAllowByDefault = defaultAllow };
        IReadOnlyList<Intention> sorted =
            IntentionList.Sorted(intentions.DistinctBy(static i => (i.SourcePeer, i.SourceName, i.DestinationName)));
        var enforcer = new IntentionEnforcer(_snapshot, new(sorted, TrustedPeers.None), null, EnvoyVersion.Latest);
        return (ProtoDecoder.Canonicalize("envoy.config.rbac.v3.RBAC", enforcer.BuildRules(isHttp)), enforcer.Summarize(isHttp));
    }

    /// <summary>Adds, removes or changes one intention, or one of its permissions.</summary>
    private static List<Intention> Edit(List<Intention> intentions, Random random)
    {
        if (intentions.Count == 0 || random.Next(3) == 0) return [CreateIntention(random), .. intentions];
        Intention chosen = intentions[random.Next(intentions.Count)];
        Intention? edited = (chosen.Permissions, random.Next(4)) switch
        {
            (_, 0) => null,
            (_, 3) when random.Next(2) == 0 => chosen with { Jwt = CreateRequirement(random, odds: 1) },
            (null, _) => chosen with { Action = chosen.Action == "allow" ? "deny" : "allow" },
            ({ } permissions, 1) => chosen with { Permissions = [CreatePermission(random), .. permissions] },
            ({ } permissions, 2) => chosen with { Permissions = [.. permissions, CreatePermission(random)] },
            ({ } permissions, _) => chosen with { Permissions = [.. permissions.Take(Math.Max(1, permissions.Count - 1))] },
        };
        return [.. intentions.Select(intention => ReferenceEquals(intention, chosen) ? edited : intention).OfType<Intention>()];
    }

    private static RbacModel CreateRequest(string principal, Random random)
    {
        var headers = new Dictionary<string, string> { [":method"] = Pick(random, s_methods) };
        if (random.Next(5) > 0) headers["h"] = Pick(random, s_values);
        Dictionary<string, JsonObject> tokens = s_providers.Where(_ => random.Next(3) > 0).ToDictionary(
            static provider => provider,
            provider => new JsonObject
            {
                ["iss"] = random.Next(8) > 0 ? provider : "other",
                ["a"] = new JsonObject { ["b"] = Pick<JsonNode?>(random, ["x", "x", "y", new JsonArray("x"), null]) },
            });
        return new RbacModel(principal, Pick(random, [.. s_paths, "//a", "/a%2Fb", "/%2Fb"]), headers) { Tokens = tokens };
    }

    private static JsonObject Protect(IntentionEnforcer enforcer, bool isHttp)
    {
        var manager = new JsonObject { ["typed_config"] = ProtoJson.Any(ListenerJson.ConnectionManager) };
        var chain = new JsonObject { ["filters"] = new JsonArray(manager) };
        enforcer.Protect(chain, isHttp);
        return ProtoDecoder.Canonicalize("envoy.config.listener.v3.FilterChain", chain);
    }

    /// <param name="request">Null for a TCP connection.</param>
    /// <returns>Null if the default action applies.</returns>
    private static bool? Decide(Intention? intention, RbacModel? request)
    {
        if (intention is null) return null;
        if (!Satisfies(intention.Jwt, request)) return false;
        if (intention.Permissions is not { } permissions) return intention.Action == "allow";
        if (request is null) return false;
        foreach (IntentionPermission permission in permissions)
        {
            bool allows = permission.Action == "allow" && Satisfies(permission.Jwt, request);
            if (Matches(permission.Http!, request, denies: !allows)) return allows;
        }

        return null;
    }

    private static bool Satisfies(IntentionJwtRequirement? jwt, RbacModel? request) => jwt is null || jwt.Providers!.Any(provider =>
        provider.Name != "missing" && request?.Tokens.GetValueOrDefault(provider.Name) is { } claims && (string?)claims["iss"] == provider.Name
        && (provider.VerifyClaims ?? []).All(claim => claims["a"]!["b"] is JsonValue value && (string?)value == claim.Value));

    /// <param name="odds">One in this many results is a requirement.</param>
    private static IntentionJwtRequirement? CreateRequirement(Random random, int odds) => random.Next(odds) > 0 ? null : new()
    {
        Providers =
        [
            .. random.GetItems(s_providers, random.Next(1, 3)).Select(name => new IntentionJwtProvider
            {
                Name = name,
                VerifyClaims = [.. random.GetItems(["x", "y"], random.Next(3)).Select(static value => new IntentionJwtClaim { Path = ["a", "b"], Value = value })],
            }),
        ],
    };

    private static bool Matches(IntentionHttpPermission http, RbacModel request, bool denies)
    {
        string path = denies ? Regex.Replace(request.Path, "(/|%2F)+", "/") : request.Path;
        return (http.PathExact == "" || path == http.PathExact)
            && path.StartsWith(http.PathPrefix, StringComparison.Ordinal)
            && (http.PathRegex == "" || Regex.IsMatch(request.Path, $"^({http.PathRegex})$"))
            && (http.Methods?.Contains(request.Headers[":method"]) ?? true)
            && (http.Header ?? []).All(header => Matches(header, request.Headers.GetValueOrDefault(header.Name), denies));
    }

    private static bool Matches(HttpHeaderMatch header, string? value, bool denies)
    {
        if (header.Present) return value is null == header.Invert;
        if (value is null) return denies && header.Invert;
        StringComparison comparison = header.IgnoreCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        return header.Invert != (
            (header.Exact == "" || value.Equals(header.Exact, comparison)) && value.StartsWith(header.Prefix, comparison)
            && value.EndsWith(header.Suffix, comparison) && value.Contains(header.Contains, comparison)
            && (header.Regex == "" || Regex.IsMatch(value, $"^({header.Regex})$")));
    }

    private static Intention CreateIntention(Random random)
    {
        string source = random.Next(4) == 0 ? "*" : Pick(random, s_sources);
        string destination = random.Next(3) == 0 ? "*" : "web";
        bool hasPermissions = destination != "*" && random.Next(2) == 0;
        return new Intention
        {
            SourceName = source,
            SourcePeer = random.Next(10) == 0 ? "peer" : "",
            DestinationName = destination,
            Precedence = (destination == "*" ? 6 : 9) - (source == "*" ? 1 : 0),
            Action = hasPermissions ? "" : Pick(random, ["allow", "deny"]),
            Permissions = hasPermissions ? [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => CreatePermission(random))] : null,
            Jwt = CreateRequirement(random, odds: 4),
        };
    }

    private static IntentionPermission CreatePermission(Random random)
    {
        string path = Pick(random, s_paths);
        IntentionHttpPermission http = Pick<IntentionHttpPermission>(
            random, [new(), new(), new() { PathExact = path }, new() { PathPrefix = path }, new() { PathRegex = "/a.*|/b" }]);
        var header = new HttpHeaderMatch("h", false, "", "", "", "", Invert: random.Next(4) == 0) { IgnoreCase = random.Next(2) == 0 };
        HttpHeaderMatch[] headers =
        [
            header with { Exact = "x.y" }, header with { Prefix = "x.y" }, header with { Suffix = "x.y" }, header with { Contains = "x.y" },
            header with { Regex = "x.y", IgnoreCase = false }, header with { Present = true, IgnoreCase = false },
        ];
        http = http with
        {
            Header = random.Next(3) > 0 ? [Pick(random, headers)] : null,
            Methods = random.Next(3) == 0 ? random.GetItems(s_methods, 2) : null,
        };
        return new IntentionPermission(Pick(random, ["allow", "deny"]), http) { Jwt = CreateRequirement(random, odds: 3) };
    }

    private static T Pick<T>(Random random, T[] items) => items[random.Next(items.Length)];
}
