using System.Text.Json.Nodes;

namespace Consul.Fast.Daemon.Envoy.Common;

internal static class JsonArrays
{
    /// <summary>Builds a repeated field, without the null items.</summary>
    public static JsonArray ToJsonArray(this IEnumerable<JsonNode?> items) => new([.. items.Where(static item => item is not null)]);

    public static JsonArray ToJsonArray(this IEnumerable<string> items) => new([.. items.Select(static item => (JsonNode)item)]);
}
