using System.Globalization;
using System.Text.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>Formats <c>meta.json</c> decoding errors with the same wording as Consul.</summary>
internal static class SnapshotMetaError
{
    /// <param name="ex">The exception thrown by the JSON deserializer.</param>
    public static string Describe(ReadOnlySpan<byte> text, JsonException ex)
    {
        var scanner = new JsonScanner(text);
        if (scanner.ScanWhole() is { } error) return error;
        string path = ex.Path ?? "$";
        var options = new JsonDocumentOptions { MaxDepth = JsonScanner.MaxDepth };
        JsonElement value = Find(JsonElement.Parse(scanner.NeedsRepair ? JsonRepair.Repair(text) : text, options), path);
        (string parent, string type, bool isNumber) = GetType(WithoutIndexes(path));
        if (path == "$.Peers" && value.ValueKind == JsonValueKind.String)
            return JsonBase64.TryDecode(value.GetString()!, out _, out string rejection) ? ex.Message : rejection;
        string kind = isNumber && value.ValueKind == JsonValueKind.Number ? "number " + value.GetRawText() : GetKind(value);
        if (parent.Length == 0) return $"json: cannot unmarshal {kind} into Go value of type {type}";
        string field = WithoutIndexes(path)[2..].Replace("[]", "", StringComparison.Ordinal);
        return $"json: cannot unmarshal {kind} into Go struct field {parent}.{field} of type {type}";
    }

    /// <summary>Returns the Go struct that contains a field, the field's Go type, and whether that type is numeric.</summary>
    private static (string Parent, string Type, bool IsNumber) GetType(string path) => path switch
    {
        "$.Version" => ("SnapshotMeta", "raft.SnapshotVersion", true),
        "$.ID" => ("SnapshotMeta", "string", false),
        "$.Index" or "$.Term" or "$.ConfigurationIndex" => ("SnapshotMeta", "uint64", true),
        "$.Peers" => ("SnapshotMeta", "[]uint8", false),
        "$.Configuration" => ("SnapshotMeta", "raft.Configuration", false),
        "$.Configuration.Servers" => ("Configuration", "[]raft.Server", false),
        "$.Configuration.Servers[]" => ("Configuration", "raft.Server", false),
        "$.Configuration.Servers[].Suffrage" => ("Server", "raft.ServerSuffrage", true),
        "$.Configuration.Servers[].ID" => ("Server", "raft.ServerID", false),
        "$.Configuration.Servers[].Address" => ("Server", "raft.ServerAddress", false),
        "$.Size" => ("SnapshotMeta", "int64", true),
        _ => ("", "raft.SnapshotMeta", false),
    };

    private static string GetKind(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "object",
        JsonValueKind.Array => "array",
        JsonValueKind.String => "string",
        JsonValueKind.True or JsonValueKind.False => "bool",
        JsonValueKind.Number => "number",
        _ => "null",
    };

    /// <summary>Returns the value at a path such as <c>$.Configuration.Servers[0].ID</c>, or its deepest existing ancestor.</summary>
    private static JsonElement Find(JsonElement root, string path)
    {
        JsonElement value = root;
        foreach (string step in path.Replace("[", ".[", StringComparison.Ordinal).Split('.')[1..])
        {
            if (step is ['[', .. var digits, ']'] && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int index))
            {
                if (value.ValueKind != JsonValueKind.Array || index >= value.GetArrayLength()) return value;
                value = value[index];
            }
            else
            {
                if (value.ValueKind != JsonValueKind.Object || !value.TryGetProperty(step, out JsonElement next)) return value;
                value = next;
            }
        }

        return value;
    }

    private static string WithoutIndexes(string path)
    {
        int open = path.IndexOf('[', StringComparison.Ordinal);
        if (open < 0) return path;
        int close = path.IndexOf(']', open);
        return string.Concat(path.AsSpan(0, open), "[]", path.AsSpan(close + 1));
    }
}
