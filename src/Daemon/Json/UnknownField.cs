using System.Text.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Json;

/// <summary>Handles fields that no decoder read. Fields from newer Consul versions are accepted if they have their default value.</summary>
internal static class UnknownField
{
    /// <summary>Returns the error for an unknown field, or null if the field only requests the default behavior.</summary>
    public static string? Fault(JsonProperty field)
    {
        string fault = $"json: unknown field {GoText.Quote(field.Name)}";
        string? reason = field.Name.ToLowerInvariant() switch
        {
            "partition" or "destinationpartition" => Unsupported.Partitions,
            "peer" or "peername" or "destinationpeer" or "samenessgroup" => Unsupported.Peering,
            "templatedpolicies" or "bindvars" => Unsupported.TemplatedPolicies,
            "osservice" => Unsupported.OsService,
            "locality" => Unsupported.Locality,
            _ => null,
        };
        if (reason is null) return fault;
        bool asksNothing = field.Value.ValueKind switch
        {
            JsonValueKind.Null => true,
            JsonValueKind.Array => field.Value.GetArrayLength() == 0,
            JsonValueKind.String => field.Value.ValueEquals("") || (reason == Unsupported.Partitions && field.Value.ValueEquals("default")),
            _ => false,
        };
        return asksNothing ? null : $"{fault} - {reason}";
    }
}
