using System.Text.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>Thrown when the JSON in an agent's response does not have the expected structure. The message is shown to the user.</summary>
internal sealed class UnexpectedShapeException(string message) : Exception(message);

/// <summary>
/// Accessors for JSON responses, for use only within <see cref="Reply.TryRead"/>. Missing or null values read as the zero value. A type
/// mismatch throws <see cref="UnexpectedShapeException"/>.
/// </summary>
internal static class JsonAccessors
{
    /// <summary>Returns a field, or an undefined element that the other accessors treat as missing.</summary>
    public static JsonElement Field(this JsonElement element, string name)
    {
        if (IsMissing(element)) return default;
        if (element.ValueKind != JsonValueKind.Object) throw Mismatch(element, "object");
        return element.TryGetProperty(name, out JsonElement value) ? value : default;
    }

    public static string Text(this JsonElement element)
    {
        if (IsMissing(element)) return "";
        return element.ValueKind == JsonValueKind.String ? element.GetString()! : throw Mismatch(element, "string");
    }

    public static string Text(this JsonElement element, string name) => element.Field(name).Text();

    public static byte[] Bytes(this JsonElement element, string name) =>
        JsonBase64.TryDecode(element.Text(name), out byte[] bytes, out string error) ? bytes : throw new UnexpectedShapeException(error);

    public static ulong Number(this JsonElement element)
    {
        if (IsMissing(element)) return 0;
        if (element.ValueKind == JsonValueKind.Number && element.TryGetUInt64(out ulong number)) return number;
        throw Mismatch(element, "uint64");
    }

    public static ulong Number(this JsonElement element, string name) => element.Field(name).Number();

    public static double Real(this JsonElement element)
    {
        if (IsMissing(element)) return 0;
        return element.ValueKind == JsonValueKind.Number && element.TryGetDouble(out double number)
            ? number : throw Mismatch(element, "float64");
    }

    public static bool Flag(this JsonElement element)
    {
        if (IsMissing(element)) return false;
        return element.ValueKind is JsonValueKind.True or JsonValueKind.False ? element.GetBoolean() : throw Mismatch(element, "bool");
    }

    public static bool Flag(this JsonElement element, string name) => element.Field(name).Flag();

    /// <summary>Returns the elements of an array.</summary>
    public static IEnumerable<JsonElement> Items(this JsonElement element)
    {
        if (IsMissing(element)) return [];
        return element.ValueKind == JsonValueKind.Array ? element.EnumerateArray() : throw Mismatch(element, "array");
    }

    public static IEnumerable<JsonElement> Items(this JsonElement element, string name) => element.Field(name).Items();

    /// <summary>Returns the properties of an object, sorted by name.</summary>
    public static IEnumerable<JsonProperty> Members(this JsonElement element)
    {
        if (IsMissing(element)) return [];
        if (element.ValueKind != JsonValueKind.Object) throw Mismatch(element, "object");
        return element.EnumerateObject().OrderBy(static member => member.Name, StringComparer.Ordinal);
    }

    public static IEnumerable<JsonProperty> Members(this JsonElement element, string name) => element.Field(name).Members();

    /// <summary>Formats an object as <c>k=v, k=v</c>, sorted by key.</summary>
    public static string Pairs(this JsonElement element, string name, string separator = ", ") =>
        string.Join(separator, element.Members(name).Select(static member => $"{member.Name}={member.Value.Text()}"));

    private static bool IsMissing(JsonElement element) => element.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null;

    private static UnexpectedShapeException Mismatch(JsonElement found, string expected)
    {
        string kind = found.ValueKind switch
        {
            JsonValueKind.Object => "object",
            JsonValueKind.Array => "array",
            JsonValueKind.String => "string",
            JsonValueKind.Number => $"number {found.GetRawText()}",
            _ => "bool",
        };
        return new UnexpectedShapeException($"json: cannot unmarshal {kind} into Go value of type {expected}");
    }
}
