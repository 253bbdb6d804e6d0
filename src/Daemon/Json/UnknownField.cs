using System.Text.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Json;

/// <summary>
/// Handles fields that no decoder read. They are accepted if they are empty, because the clients of newer Consul versions send the fields
/// of features that they do not use.
/// </summary>
internal static class UnknownField
{
    /// <summary>Deeper than any empty struct of a client.</summary>
    private const int DepthMax = 16;

    /// <summary>Returns the error for an unknown field, or null if the field only requests the default behavior.</summary>
    public static string? GetError(JsonProperty field)
    {
        if (IsPartition(field)) return CheckPartition(field);
        if (IsEmpty(field.Value, DepthMax)) return null;
        string error = $"json: unknown field {GoText.Quote(field.Name)}";
        return field.Name.Replace("_", "", StringComparison.Ordinal).ToLowerInvariant() switch
        {
            "peer" or "peername" or "sourcepeer" => $"{error} - this object cannot name a cluster peer",
            "samenessgroup" => $"{error} - sameness groups are a Consul Enterprise feature",
            "osservice" => $"{error} - {Unsupported.OsService}",
            "localserviceports" or "destinationport" or "ai" => $"{error} - {Unsupported.Enterprise}",
            _ => error,
        };
    }

    /// <summary>Returns the error if the field names a partition other than the default partition, otherwise null.</summary>
    public static string? CheckPartition(JsonProperty field) =>
        IsPartition(field) && Unsupported.CheckPartition(field.Value.ToString()) is { } error
            ? $"json: unknown field {GoText.Quote(field.Name)} - {error}" : null;

    private static bool IsEmpty(JsonElement value, int depth) => value.ValueKind switch
    {
        JsonValueKind.Null or JsonValueKind.False => true,
        JsonValueKind.Number => value.TryGetDouble(out double number) && number == 0,
        JsonValueKind.String => value.ValueEquals(""),
        JsonValueKind.Array => value.GetArrayLength() == 0,
        JsonValueKind.Object => depth > 0 && value.EnumerateObject().All(field => IsEmpty(field.Value, depth - 1)),
        _ => false,
    };

    private static bool IsPartition(JsonProperty field) =>
        field.Name.ToLowerInvariant() is "partition" or "sourcepartition" or "destinationpartition" or "destination_partition";
}
