using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Acl.Rules;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Config.Templates;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Daemon.Login.Aws;
using Consul.Fast.Daemon.Login.Jwt;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Server.Peering;
using Consul.Fast.Fuzz.Mutation;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Fuzz.Targets;

/// <summary>The parsers of configuration, rules, expressions and other text.</summary>
internal static class TextParsers
{
    public static readonly string[] Filters =
    [
        """Node.Node == "db-1" and not (Service.Port != 5432 or "v1" in Service.Tags)""",
        """Service.Meta["version"] matches `^[0-9]+\.\d*$` or Checks.Status not contains passing""",
        """Service.Proxy.Upstreams is not empty and Service.Connect.Native == true and Service.Weights.Passing == 0x1""",
        """ "/Service/Meta/a~1b" == -1.5e3 or Node.TaggedAddresses.lan is empty or version not in Service.Meta""",
    ];

    private static readonly Lazy<ConfigEnvironment> Host = new(static () => ConfigEnvironment.ForHost().Snapshot());

    public static void LoadConfig(byte[] input)
    {
        JsonText.TryParse(input, finalCommas: true, out _, out _);
        try
        {
            ConfigLoader.Load(new ConfigInput(new ConfigObject(), [], null, [Encoding.UTF8.GetString(input)], Dev: true), Host.Value);
        }
        catch (ConfigException)
        {
            // The input was rejected.
        }
    }

    /// <summary>The examples, and a document for each configuration key.</summary>
    public static IEnumerable<byte[]> ReadConfigSeeds() =>
    [
        .. TestData.ReadHcl(),
        .. TestData.ReadFiles("tests/Daemon.Tests/Vectors/saved", "*"),
        .. TestData.ReadLines("tests/Daemon.Tests/Vectors", "config.tsv").Select(static line => line.Split('\t')).Select(static row =>
            Tree.ToBytes(Tree.WriteJson(row[1].Split('.').Reverse().Aggregate(CreateSetting(row[2], row[3], row[4]), Nest)))),
    ];

    public static void ParseRules(byte[] input)
    {
        string text = Encoding.UTF8.GetString(input);
        _ = RulesReview.Run(text, syntax: 0, isStored: false).Warnings;
        _ = RulesReview.Run(text, AccessRules.OldSyntax, isStored: true).Warnings;
        RuleTranslator.TryTranslate(text, out _, out _);
    }

    public static IEnumerable<byte[]> ReadRuleSeeds() =>
    [
        .. TestData.ReadFiles("examples/policies", "*.hcl"),
        .. TestData.Encode(
            """{"key_prefix":{"a/":{"policy":"list"}},"service":[{"web":{"policy":"write","intentions":"read"}}],"operator":"read"}""",
            "# a\nkey \"a\" { policy = \"deny\" } /* b */ keyring = \"read\"\nquery \"\" {\n  policy = <<EOF\nread\nEOF\n}\n"),
    ];

    public static void CompileFilter(byte[] input)
    {
        if (!FilterExpression.TryParse(Encoding.UTF8.GetString(input), out FilterExpression? filter, out _) || filter is null) return;
        filter.TryBind(FilterSelectors.CheckServiceNode, out _, out _);
        filter.TryBind(FilterSelectors.NodeInfo, out _, out _);
    }

    public static IEnumerable<byte[]> ReadFilterSeeds() => TestData.Encode(Filters);

    /// <summary>The first line is the text, and the rest is the pattern.</summary>
    public static void MatchRegex(byte[] input)
    {
        // The product limits the time of a match with a budget, which this target replaces with a short text.
        if (Encoding.UTF8.GetString(input).Split('\n', 2) is not [{ Length: < 64 } text, var pattern]) return;
        if (GoRegex.TryCompile(pattern, out GoRegex? regex, out _)) Assert.Equal(regex!.IsMatch(text), regex.Match(text) is not null);
    }

    public static IEnumerable<byte[]> ReadRegexSeeds() => TestData.Encode(
        "geo-db-1\n^geo-(?P<name>.*?)-([^\\-]+?)$", "Kk\n(?i)\\pL{1,3}|[[:alpha:]\\d]*\\b\\x{1F600}?",
        "a.b\n(?sU:\\Qa.\\E(b|c)+)\\z\\P{Greek}*");

    /// <summary>Gives the input to the parsers of all small formats.</summary>
    public static void ParseFormats(byte[] input)
    {
        string text = Encoding.UTF8.GetString(input);
        if (GoDuration.TryParse(text, out long duration, out _))
            Assert.True(GoDuration.TryParse(GoDuration.Format(duration), out long again, out _) && again == duration);
        if (new JsonScanner(input).ScanWhole() is null) JsonRepair.Repair(input);
        if (ProbeUrl.TryParse(text, out ProbeUrl url, out _)) _ = (url.Port, url.Target, url.Credentials, url.Resolve(text, out _));
        _ = SpiffeParser.TryParse(text, out _, out _);
        PeeringTokenText.Decode(text);
        AwsBearerToken.Decode(text);
        SignedToken.Parse(text, out _);
        JsonWebKeys.Read(input, out _);
        JsonTree.Parse(input);
        XmlTree.Parse(input);
        try
        {
            new AddressTemplate(Host.Value.Interfaces).Evaluate(text);
        }
        catch (TemplateException)
        {
            // The input was rejected.
        }
    }

    public static IEnumerable<byte[]> ReadFormatSeeds() => TestData.Encode(
        "1h2m3.5s", "https://user:secret@[::1]:8443/a%20b/../c?d=e#f", "spiffe://id.consul/ns/default/dc/dc1/svc/web",
        "<?xml version=\"1.0\"?><a b=\"c\"><d>&amp;</d><![CDATA[e]]></a>", "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhIiwiZXhwIjoxfQ.AAAA",
        """{"keys":[{"kty":"RSA","n":"AQAB","e":"AQAB"},{"kty":"EC","crv":"P-256","x":"AA","y":"AA"},{"kty":"OKP","crv":"Ed25519"}]}""",
        """{"iam_http_request_method":"POST","iam_request_url":"aHR0cHM6Ly9hLw==","iam_request_headers":"e30=","iam_request_body":""}""",
        """{{ GetAllInterfaces | include "flags" "loopback" | sort "size,-address" | math "address" "+1" | limit 1 | attr "address" }}""",
        """{{ range $i, $a := GetAllInterfaces | exclude "rfc" "1918" | offset 0 }}{{ if eq $i 0 }}{{ $a.Name }}{{ end }}{{ end }}""");

    private static object? CreateSetting(string type, string defaultValue, string unit) => type switch
    {
        "bool" => defaultValue != "true",
        "int" or "uint32" or "uint64" or "float" => 5L,
        "string" when unit == "duration" => "5s",
        "string" => defaultValue.Length > 0 ? Tree.FromUnicode(defaultValue) : "127.0.0.1",
        "list(string)" => new object?[] { "127.0.0.1" },
        "map(string)" => new Field[] { new("a", "b") },
        _ => Array.Empty<Field>(),
    };

    private static object? Nest(object? value, string key) =>
        new Field[] { key is [.. var list, '[', ']'] ? new(list, new[] { value }) : new(key, value) };
}
