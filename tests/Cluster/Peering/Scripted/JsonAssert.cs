using System.Text.Json;
using System.Text.Json.Nodes;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>Compares objects as JSON, and reports the path of the first difference.</summary>
internal static class JsonAssert
{
    public static void Equal(object? expected, object? actual, string path = "value") =>
        Compare(JsonSerializer.SerializeToNode(expected), JsonSerializer.SerializeToNode(actual), path, isExact: true);

    /// <summary>Allows further fields, except in metadata and tagged addresses. An absent or null value equals an empty one.</summary>
    public static void Includes(object? expected, object? actual, string path = "value") =>
        Compare(JsonSerializer.SerializeToNode(expected), JsonSerializer.SerializeToNode(actual), path, isExact: false);

    private static void Compare(JsonNode? expected, JsonNode? actual, string path, bool isExact)
    {
        if (expected is JsonObject fields && actual is JsonObject received)
        {
            bool isClosed = isExact || path.Split('.')[^1] is "Meta" or "TaggedAddresses";
            foreach (string name in fields.Concat(isClosed ? received : []).Select(static field => field.Key).Distinct())
                Compare(fields[name], received[name], $"{path}.{name}", isExact);
        }
        else if (expected is JsonArray items && actual is JsonArray list && items.Count == list.Count)
        {
            for (int i = 0; i < items.Count; i++) Compare(items[i], list[i], $"{path}[{i}]", isExact);
        }
        else if (Format(expected) != Format(actual) && (isExact || !IsEmpty(expected) || !IsEmpty(actual)))
        {
            Assert.Fail($"{path} is {Format(actual)}, but must be {Format(expected)}");
        }
    }

    private static string Format(JsonNode? value) => value?.ToJsonString() ?? "null";

    private static bool IsEmpty(JsonNode? value) => Format(value) is "null" or "{}" or "[]" or "\"\"" or "0" or "false";
}
