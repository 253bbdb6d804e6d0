using System.Text.Json.Nodes;

namespace Consul.Fast.Daemon.Envoy.Rbac;

/// <summary>Combines permissions or principals, which have the same operators under different names: and_rules and and_ids.</summary>
internal static class RbacOperators
{
    public const string Rule = "rule";
    public const string Id = "id";

    public static JsonNode MatchAll(JsonNode[] matchers, string kind = Rule) =>
        matchers.Length == 0 ? new JsonObject { ["any"] = true } : Combine("and", matchers, kind);

    public static JsonNode MatchAny(JsonNode[] matchers, string kind) =>
        matchers.Length == 0 ? MatchOthers(MatchAll([]), kind) : Combine("or", matchers, kind);

    public static JsonObject MatchOthers(JsonNode matcher, string kind = Rule) => new() { [$"not_{kind}"] = matcher };

    private static JsonNode Combine(string operation, JsonNode[] matchers, string kind) => matchers is [var only]
        ? only : new JsonObject { [$"{operation}_{kind}s"] = new JsonObject { [$"{kind}s"] = new JsonArray(matchers) } };
}
