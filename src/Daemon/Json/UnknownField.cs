using System.Text.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Json;

/// <summary>Handles fields that no decoder read. Fields from newer Consul versions are accepted if they have their default value.</summary>
internal static class UnknownField
{
    /// <summary>Returns the error for an unknown field, or null if the field only requests the default behavior.</summary>
    public static string? GetError(JsonProperty field)
    {
        if (IsPartition(field)) return CheckPartition(field);
        string error = $"json: unknown field {GoText.Quote(field.Name)}";
        string? reason = field.Name.ToLowerInvariant() switch
        {
            "peer" or "peername" or "sourcepeer" => "this object cannot name a cluster peer",
            "samenessgroup" => "sameness groups are a Consul Enterprise feature",
            "osservice" => Unsupported.OsService,
            _ => null,
        };
        if (reason is null) return error;
        bool isEmptyRequest = field.Value.ValueKind switch
        {
            JsonValueKind.Null => true,
            JsonValueKind.Array => field.Value.GetArrayLength() == 0,
            JsonValueKind.String => field.Value.ValueEquals(""),
            _ => false,
        };
        return isEmptyRequest ? null : $"{error} - {reason}";
    }

    /// <summary>Returns the error if the field names a partition other than the default partition, otherwise null.</summary>
    public static string? CheckPartition(JsonProperty field) =>
        IsPartition(field) && Unsupported.CheckPartition(field.Value.ToString()) is { } error
            ? $"json: unknown field {GoText.Quote(field.Name)} - {error}" : null;

    private static bool IsPartition(JsonProperty field) =>
        field.Name.ToLowerInvariant() is "partition" or "sourcepartition" or "destinationpartition" or "destination_partition";
}
