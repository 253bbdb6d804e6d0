using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Consul.Fast.Daemon.Tests.Envoy;

/// <summary>Evaluates decoded RBAC rules as Envoy's API documentation describes them. Unknown rules fail the test.</summary>
/// <param name="Principal">The URI in the client's certificate.</param>
/// <param name="Headers">Includes <c>:method</c>.</param>
internal sealed record RbacModel(string Principal, string Path, IReadOnlyDictionary<string, string> Headers)
{
    /// <summary>The claims of the request's valid token for each JWT provider.</summary>
    public IReadOnlyDictionary<string, JsonObject> Tokens { get; init; } = new Dictionary<string, JsonObject>();

    /// <summary>The certificate's other URIs and DNS names, which Envoy matches like the first URI.</summary>
    public IReadOnlyList<string> OtherNames { get; init; } = [];

    /// <summary>Evaluates a connection manager's filters: only the tokens that a JWT filter has verified before RBAC have an effect.</summary>
    public bool IsAllowedByFilters(JsonNode filters)
    {
        JsonNode[] configs = [.. filters.AsArray().Select(static filter => filter!["typed_config"]!)];
        JsonObject providers = configs[0]["providers"]?.AsObject() ?? [];
        RbacModel verified = this with { Tokens = Tokens.Where(token => providers.ContainsKey(token.Key)).ToDictionary() };
        return verified.IsAllowedBy(configs[providers.Count > 0 ? 1 : 0]["rules"]!);
    }

    public bool IsAllowedBy(JsonNode rules)
    {
        bool isMatch = (rules["policies"]?.AsObject() ?? []).Any(policy =>
            policy.Value!["principals"]!.AsArray().Any(Matches) && policy.Value["permissions"]!.AsArray().Any(Matches));
        return isMatch == ((string?)rules["action"] is null);
    }

    private bool Matches(JsonNode? rule) => Assert.Single(rule!.AsObject()) switch
    {
        ("any", var value) => (bool)value!,
        ("and_ids", var set) => set!["ids"]!.AsArray().All(Matches),
        ("and_rules", var set) => set!["rules"]!.AsArray().All(Matches),
        ("or_ids", var set) => set!["ids"]!.AsArray().Any(Matches),
        ("or_rules", var set) => set!["rules"]!.AsArray().Any(Matches),
        ("metadata", var matcher) => MatchesMetadata(matcher!),
        ("not_id" or "not_rule", var inner) => !Matches(inner),
        ("authenticated", var matcher) => OtherNames.Prepend(Principal).Any(name => MatchesText(matcher!["principal_name"]!, name)),
        ("url_path", var matcher) => MatchesText(matcher!["path"]!, Path),
        ("header", var matcher) => MatchesHeader(matcher!.AsObject()),
        var other => throw new NotSupportedException(other.Key),
    };

    /// <summary>A string matcher matches neither a missing value nor a list.</summary>
    private bool MatchesMetadata(JsonNode matcher)
    {
        Assert.Equal("envoy.filters.http.jwt_authn", (string?)matcher["filter"]);
        JsonNode? value = new JsonObject(Tokens.Select(static token => KeyValuePair.Create($"jwt_payload_{token.Key}", (JsonNode?)token.Value.DeepClone())));
        foreach (JsonNode? step in matcher["path"]!.AsArray()) value = (value as JsonObject)?[(string)step!["key"]!];
        return value is JsonValue claim && claim.TryGetValue(out string? text) && MatchesText(matcher["value"]!["string_match"]!, text);
    }

    private bool MatchesHeader(JsonObject matcher)
    {
        bool invert = matcher.ContainsKey("invert_match");
        (string kind, JsonNode? operand) = matcher.Single(static member => member.Key is not ("name" or "invert_match"));
        if (!Headers.TryGetValue((string)matcher["name"]!, out string? value)) return invert && kind == "present_match";
        return invert != kind switch
        {
            "present_match" => (bool)operand!,
            "string_match" => MatchesText(operand!, value),
            _ => MatchesText(new JsonObject { [kind[..^"_match".Length]] = operand!.DeepClone() }, value),
        };
    }

    private static bool MatchesText(JsonNode matcher, string text)
    {
        StringComparison comparison = matcher["ignore_case"] is null ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase;
        return matcher.AsObject().Single(static member => member.Key != "ignore_case") switch
        {
            ("exact", var operand) => text.Equals((string)operand!, comparison),
            ("prefix", var operand) => text.StartsWith((string)operand!, comparison),
            ("suffix", var operand) => text.EndsWith((string)operand!, comparison),
            ("contains", var operand) => text.Contains((string)operand!, comparison),
            ("safe_regex", var operand) => Regex.IsMatch(text, $@"\A(?:{((string)operand!["regex"]!).Replace(@"\C", ".")})\z"),
            var other => throw new NotSupportedException(other.Key),
        };
    }
}
