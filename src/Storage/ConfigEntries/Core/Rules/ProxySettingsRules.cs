using System.Text.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Validates the proxy settings that config entries and registrations share. Checks return the first error, or null.</summary>
public static class ProxySettingsRules
{
    private const string Permissive = "permissive";

    public static string? Check(string mutualTlsMode, AccessLogsConfig? logs, IReadOnlyList<EnvoyExtension>? extensions)
    {
        if (mutualTlsMode is not ("" or "strict" or Permissive))
            return $"MutualTLSMode must be \"strict\" or \"{Permissive}\", not {GoText.Quote(mutualTlsMode)}";
        for (int i = 0; i < extensions?.Count; i++)
        {
            if (extensions[i].Name.Length == 0) return $"EnvoyExtensions[{i}].Name is required";
        }

        return logs is null ? null : Check(logs);
    }

    /// <summary>Rejects a change to permissive mutual TLS unless the mesh entry allows it. An entry may stay permissive.</summary>
    public static string? CheckPermissive(IConfigEntry entry, IConfigEntry? stored, MeshConfigEntry? mesh) =>
        !IsPermissive(entry) || IsPermissive(stored) || mesh is { AllowEnablingPermissiveMutualTls: true } ? null
            : $"MutualTLSMode \"{Permissive}\" needs AllowEnablingPermissiveMutualTLS in the mesh config entry";

    internal static string? CheckBalance(string field, string value) =>
        value is "" or "exact_balance" ? null : $"{field} must be \"exact_balance\" or empty, not {GoText.Quote(value)}";

    internal static string? Check(PassiveHealthCheck? check) => check switch
    {
        { IntervalNs: < 0 } => "passive health check interval cannot be negative",
        { EnforcingConsecutive5xx: < 0 or > 100 } => "PassiveHealthCheck.EnforcingConsecutive5xx must be from 0 to 100",
        { MaxEjectionPercent: < 0 or > 100 } => "PassiveHealthCheck.MaxEjectionPercent must be from 0 to 100",
        { BaseEjectionTimeNs: < 0 } => "PassiveHealthCheck.BaseEjectionTime cannot be negative",
        _ => null,
    };

    public static bool IsPermissive(IConfigEntry? entry) =>
        entry is ServiceConfigEntry { MutualTlsMode: Permissive } or ProxyConfigEntry { MutualTlsMode: Permissive };

    private static string? Check(AccessLogsConfig logs) => logs switch
    {
        { Type: not ("" or "stdout" or "stderr" or "file") } =>
            $"AccessLogs.Type must be \"stdout\", \"stderr\" or \"file\", not {GoText.Quote(logs.Type)}",
        { Type: "file", Path: "" } => "AccessLogs.Path is required for the type \"file\"",
        { Type: not "file", Path: not "" } => "AccessLogs.Path is valid only for the type \"file\"",
        { JsonFormat: not "", TextFormat: not "" } => "AccessLogs.JSONFormat and AccessLogs.TextFormat cannot both be set",
        { JsonFormat: not "" } => CheckJson(logs.JsonFormat),
        _ => null,
    };

    private static string? CheckJson(string format)
    {
        try
        {
            JsonDocument.Parse(format).Dispose();
            return null;
        }
        catch (JsonException ex)
        {
            return $"AccessLogs.JSONFormat is not valid JSON: {ex.Message}";
        }
    }
}
