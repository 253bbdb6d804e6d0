using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Storage.ConfigEntries;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Envoy;

/// <summary>A deny applies to every spelling of its path, and an allow only to its own.</summary>
public sealed partial class DeniedPathTests : IDisposable
{
    private const int ProgramSizeMax = 100;
    private const string Slashes = "(?:/|%2[Ff]|%5[Cc])+";

    private static readonly IntentionJwtRequirement s_jwt = new() { Providers = [new IntentionJwtProvider { Name = "sso" }] };

    private readonly FakeSnapshot _snapshot = new();
    private RequestNormalizationMeshConfig? _normalization;

    public DeniedPathTests() =>
        _snapshot.Write("""{"Kind":"jwt-provider","Name":"sso","Issuer":"sso","JSONWebKeySet":{"Local":{"Filename":"/keys"}}}""");

    public void Dispose() => _snapshot.Dispose();

    /// <summary>Envoy 1.36 and 1.40 accepted these patterns, and denied every spelling with them.</summary>
    [Theory]
    [InlineData("/jobs:purge", false, "/jobs(?::|%3[Aa])purge")]
    [InlineData("/jobs%3apurge", false, "/jobs(?::|%3[Aa])purge")]
    [InlineData("/users/@me", true, "/users/(?:@|%40)me.*")]
    [InlineData("/queues/%2F/", true, "/queues/%2[Ff]/.*")]
    [InlineData("/café", true, "/caf%[Cc]3%[Aa]9.*")]
    [InlineData("/ids/sso|", true, "/ids/sso%7[Cc].*")]
    [InlineData(@"/ids/corp\", true, "/ids/corp(?:/|%5[Cc]).*")]
    public void Pattern_lists_the_spellings(string path, bool isPrefix, string expected) =>
        Assert.Equal([expected], PathSpellings.CreatePatterns(path, isPrefix, anySlashes: false));

    [Theory]
    [InlineData("/admin", true, "//admin /%2Fadmin /%5cadmin ///admin/x //administrator", "/ // /x//admin /x%2Fadmin /%252Fadmin")]
    [InlineData("/jobs/purge", false, "/jobs//purge /jobs%2Fpurge //jobs/%2f%5Cpurge", "/jobs /jobspurge /jobs//purged /jobs/purge/")]
    [InlineData("/a/", true, "/a// /a%2Fb", "/a /ab")]
    [InlineData("/a:b/c", false, "//a%3Ab%2Fc", "/a:b")]
    [InlineData("/queues/%2F/", true, "//queues/%2f/q", "/queues/other/q /queues/%2Fother/q")]
    [InlineData("//", true, "//a /%2Fa", "/ /a /a//b")]
    public void Deny_covers_repeated_and_escaped_slashes(string path, bool isPrefix, string denied, string allowed)
    {
        foreach (bool defaultAllow in new[] { true, false })
        {
            JsonNode rules = Build(
                defaultAllow, new("deny", isPrefix ? new() { PathPrefix = path } : new() { PathExact = path }), new("allow", new() { PathPrefix = "/" }));
            Assert.All(denied.Split(' '), each => Assert.False(IsAllowed(rules, each)));
            Assert.All(allowed.Split(' '), each => Assert.True(IsAllowed(rules, each)));
        }
    }

    [Fact]
    public void Without_normalization_a_deny_covers_only_its_own_slashes()
    {
        _normalization = new() { InsecureDisablePathNormalization = true };
        JsonNode rules = Build(defaultAllow: true, new IntentionPermission("deny", new() { PathExact = "/a:b" }));
        Assert.Equal((false, true), (IsAllowed(rules, "/a%3Ab"), IsAllowed(rules, "//a:b")));
    }

    [Fact]
    public void Allows_get_no_pattern_and_need_their_inverted_header()
    {
        var header = new HttpHeaderMatch("role", false, Exact: "guest", "", "", "", Invert: true);
        IntentionPermission[] allows =
        [
            new("allow", new() { PathPrefix = "/a/b", Header = [header] }) { Jwt = s_jwt }, new("allow", new() { PathExact = "/a/c", Header = [header] }),
        ];
        JsonNode[] rules = [Build(defaultAllow: false, allows), Build(defaultAllow: true, allows[1], new("deny", new() { PathPrefix = "/" }))];
        Assert.All(rules, static each => Assert.False(HasPattern(each)));
        Assert.All(rules, static each => Assert.False(IsAllowed(each, "/a/c")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Deny_with_an_inverted_header_matches_a_request_without_it(bool defaultAllow)
    {
        var header = new HttpHeaderMatch("role", false, Exact: "admin", "", "", "", Invert: true);
        JsonNode rules = Build(defaultAllow, new("deny", new() { Header = [header] }), new("allow", new() { PathPrefix = "/" }));
        Assert.Equal((false, false, true), (IsAllowed(rules, "/"), IsAllowed(rules, "/", role: "guest"), IsAllowed(rules, "/", role: "admin")));
    }

    [Theory]
    [InlineData("/", false)]
    [InlineData("/pkg.Service/Get_all-v1", false)]
    [InlineData("/%7Eann/a b/%20", false)]
    [InlineData("/jobs:purge", true)]
    public void Without_normalization_only_a_deny_with_further_spellings_gets_a_pattern(string path, bool hasSpellings)
    {
        _normalization = new() { InsecureDisablePathNormalization = true };
        var match = new IntentionHttpPermission { PathPrefix = path };
        Assert.Equal(hasSpellings, HasPattern(Build(defaultAllow: true, new IntentionPermission("deny", match))));
        Assert.False(HasPattern(Build(defaultAllow: false, new IntentionPermission("allow", match) { Jwt = s_jwt })));
    }

    [Theory]
    [InlineData("/jobs:purge", "/jobs:purge /jobs%3Apurge /jobs%3apurge", "/jobs /jobs:purged /JOBS:purge /jobs%253Apurge")]
    [InlineData("/a%2fb", "/a%2Fb /a%2fb", "/a/b")]
    [InlineData("/a%5Cb", "/a%5Cb /a%5cb", "/a/b")]
    [InlineData("/c++/[x]", "/c++/[x] /c%2b%2B/%5bx%5D", "/c/x /cc/[x]")]
    [InlineData("/100%", "/100% /100%25", "/100")]
    [InlineData("/%252F", "/%252F", "/%2F")]
    [InlineData("/a?#", "/a%3F%23 /a%3f%23", "/a")]
    public void Deny_applies_to_every_spelling_whatever_the_default(string path, string denied, string allowed)
    {
        foreach (bool defaultAllow in new[] { true, false })
        {
            JsonNode rules = Build(defaultAllow, new("deny", new() { PathExact = path }), new("allow", new() { PathPrefix = "/" }));
            Assert.All(denied.Split(' '), each => Assert.False(IsAllowed(rules, each)));
            Assert.All(allowed.Split(' '), each => Assert.True(IsAllowed(rules, each)));
        }
    }

    [Theory]
    [InlineData("/files/%25", "/files/%25 /files/%252e", "/files/%C3%9C /files/%5Bx%5D")]
    [InlineData("/a:%252", "/a:%252F /a%3a%252F", "/a:%20b /a%3A%2Bb")]
    [InlineData("/a/%25%32", "/a/%252F", "/a/%20b")]
    public void Denied_prefix_that_ends_with_an_escaped_percent_sign_covers_no_other_escape(string prefix, string denied, string allowed)
    {
        JsonNode rules = Build(defaultAllow: true, new IntentionPermission("deny", new() { PathPrefix = prefix }));
        Assert.All(denied.Split(' '), each => Assert.False(IsAllowed(rules, each)));
        Assert.All(allowed.Split(' '), each => Assert.True(IsAllowed(rules, each)));
    }

    [Theory]
    [InlineData("/50%25", false, "/50(?:%|%25)")]
    [InlineData("/50%252", false, "/50(?:%|%25)2")]
    [InlineData("/50%", true, "/50(?:%|%25).*")]
    [InlineData("/50%25x", true, "/50(?:%|%25)x.*")]
    [InlineData("/50%252/", true, "/50(?:%|%25)2/.*")]
    public void Percent_sign_elsewhere_may_be_unescaped(string path, bool isPrefix, string expected) =>
        Assert.Equal([expected], PathSpellings.CreatePatterns(path, isPrefix, anySlashes: false));

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void Allow_applies_only_to_its_own_spelling(bool defaultAllow, bool needsToken)
    {
        JsonNode rules = Build(
            defaultAllow, new("allow", new() { PathExact = "/a:b" }) { Jwt = needsToken ? s_jwt : null }, new("deny", new() { PathPrefix = "/" }));
        Assert.Equal((true, false), (IsAllowed(rules, "/a:b", hasToken: true), IsAllowed(rules, "/a%3Ab", hasToken: true)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Every_spelling_needs_the_token_of_its_permission(bool defaultAllow)
    {
        JsonNode rules = Build(
            defaultAllow, new("allow", new() { PathExact = "/a:b" }) { Jwt = s_jwt }, new("allow", new() { PathPrefix = "/" }));
        Assert.All(["/a:b", "/a%3Ab", "//a:b"], path => Assert.Equal((true, false), (IsAllowed(rules, path, hasToken: true), IsAllowed(rules, path))));
        Assert.True(IsAllowed(rules, "/other"));
    }

    [Fact]
    public void Long_path_is_denied_with_patterns_that_fit_Envoys_limit() => Gen.Int.Holds(
        seed =>
        {
            var random = new Random(seed);
            string[] parts = ["/:", .. random.GetItems(["a", "b", "c", "d", "/", ".", ":", "@", "+", "é", "|"], random.Next(200))];
            (string path, bool isPrefix) = (string.Concat(parts), random.Next(2) == 0);
            Assert.All(PathSpellings.CreatePatterns(path, isPrefix, anySlashes: true), static pattern => Assert.InRange(GetProgramSize(pattern), 1, ProgramSizeMax));

            JsonNode rules = Build(defaultAllow: true, new IntentionPermission("deny", isPrefix ? new() { PathPrefix = path } : new() { PathExact = path }));
            string spelled = string.Concat(Encoding.UTF8.GetBytes(path).Select(value =>
                char.IsAsciiLetter((char)value) || "/."u8.Contains(value) || (":@+"u8.Contains(value) && random.Next(2) == 0) ? $"{(char)value}"
                : random.Next(2) == 0 ? $"%{value:X2}" : $"%{value:x2}"));
            Assert.Equal((false, !isPrefix), (IsAllowed(rules, spelled), IsAllowed(rules, spelled + "/x")));
            Assert.False(IsAllowed(rules, spelled.Replace("/", "/%2F", StringComparison.Ordinal)));
            Assert.True(IsAllowed(rules, "/x" + spelled));
        },
        rounds: 100);

    [Fact]
    public void Huge_path_denies_everything_with_its_beginning()
    {
        string beginning = "/" + new string(':', 511), path = beginning + new string('a', 100_000);
        List<string> patterns = PathSpellings.CreatePatterns(path, isPrefix: false, anySlashes: true);
        Assert.InRange(patterns.Count, 2, 60);
        Assert.All(patterns, static pattern => Assert.InRange(GetProgramSize(pattern), 1, ProgramSizeMax));

        JsonNode rules = Build(defaultAllow: true, new IntentionPermission("deny", new() { PathExact = path }));
        Assert.Equal((false, false, true), (IsAllowed(rules, path.Replace(":", "%3a")), IsAllowed(rules, beginning + "b"), IsAllowed(rules, "/:")));
    }

    /// <summary>RE2 2022-06-01 reports 4 instructions for a program, at most 8 for each wildcard or run of slashes, and 1 for each character or class.</summary>
    private static int GetProgramSize(string pattern) => 4 + Token().Matches(pattern).Sum(static token => token.Value switch
    {
        ".*" or Slashes => 8,
        "(?:" or "|" or ")" => 0,
        _ => 1,
    });

    private static bool HasPattern(JsonNode rules) =>
        rules["policies"]!.AsObject().Single().Value!["permissions"]!.ToJsonString().Contains("safe_regex", StringComparison.Ordinal);

    private static bool IsAllowed(JsonNode rules, string path, bool hasToken = false, string? role = null) =>
        new RbacModel(new SpiffeService("td.consul", "dc1", "a").ToString(), path, role is null ? [] : new Dictionary<string, string> { ["role"] = role })
        {
            Tokens = hasToken ? new() { ["sso"] = new JsonObject { ["iss"] = "sso" } } : new Dictionary<string, JsonObject>(),
        }.IsAllowedBy(rules);

    private JsonObject Build(bool defaultAllow, params IntentionPermission[] permissions)
    {
        _snapshot.Agent = _snapshot.Agent with { IntentionsAllowByDefault = defaultAllow };
        var intention = new Intention { SourceName = "a", DestinationName = "web", Permissions = permissions };
        var mesh = new MeshConfigEntry { Http = new() { Incoming = new() { RequestNormalization = _normalization } } };
        var enforcer = new IntentionEnforcer(_snapshot, new([intention], TrustedPeers.None), mesh, EnvoyVersion.Latest);
        return ProtoDecoder.Canonicalize("envoy.config.rbac.v3.RBAC", enforcer.BuildRules(isHttp: true));
    }

    [GeneratedRegex(@"\(\?:/\|%2\[Ff\]\|%5\[Cc\]\)\+|\\.|\.\*|\(\?:|\[..\]|.")]
    private static partial Regex Token();
}
