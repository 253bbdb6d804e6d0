using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Decodes the body of an autopilot configuration update. Absent fields are set to their zero values.</summary>
internal static class AutopilotInput
{
    private const string TypeName = "AutopilotConfiguration";

    /// <param name="lenient">Whether to ignore unknown fields, as a client does when it decodes a newer server's response.</param>
    public static bool TryRead(
        ReadOnlyMemory<byte> body, out AutopilotConfiguration configuration, out string error, bool lenient = false)
    {
        configuration = new AutopilotConfiguration();
        if (!JsonInput.TryParse(body, out JsonElement root, out error)) return false;
        JsonFields fields = new JsonFields(root, root.ValueKind == JsonValueKind.Object ? TypeName : "api." + TypeName).StrictDurations();
        if (lenient) fields.Lenient();
        configuration = new AutopilotConfiguration
        {
            CleanupDeadServers = fields.Bool("CleanupDeadServers"),
            LastContactThresholdNs = fields.DurationNs("LastContactThreshold"),
            MaxTrailingLogs = fields.UInt64("MaxTrailingLogs"),
            MinQuorum = fields.UInt("MinQuorum"),
            ServerStabilizationTimeNs = fields.DurationNs("ServerStabilizationTime"),
            RedundancyZoneTag = fields.String("RedundancyZoneTag"),
            DisableUpgradeMigration = fields.Bool("DisableUpgradeMigration"),
            UpgradeVersionTag = fields.String("UpgradeVersionTag"),
        };
        // Clients send the indexes back, but only the server sets them.
        _ = fields.UInt64("CreateIndex");
        _ = fields.UInt64("ModifyIndex");
        error = fields.Finish() ?? "";
        return error.Length == 0;
    }
}
