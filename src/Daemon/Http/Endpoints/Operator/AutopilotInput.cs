using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Decodes the body of an autopilot configuration update.</summary>
internal static class AutopilotInput
{
    private const string TypeName = "AutopilotConfiguration";

    /// <param name="current">Supplies the fields that the body omits.</param>
    /// <param name="lenient">Whether to ignore unknown fields, as a client does when it decodes a newer server's response.</param>
    public static bool TryRead(
        ReadOnlyMemory<byte> body, AutopilotConfiguration current, out AutopilotConfiguration configuration, out string error,
        bool lenient = false)
    {
        configuration = new AutopilotConfiguration();
        if (!JsonInput.TryParse(body, out JsonElement root, out error)) return false;
        JsonFields fields = new JsonFields(root, root.ValueKind == JsonValueKind.Object ? TypeName : "api." + TypeName).StrictDurations();
        if (lenient) fields.Lenient();
        configuration = new AutopilotConfiguration
        {
            CleanupDeadServers = fields.Has("CleanupDeadServers") ? fields.Bool("CleanupDeadServers") : current.CleanupDeadServers,
            LastContactThresholdNs = fields.Has("LastContactThreshold")
                ? fields.DurationNs("LastContactThreshold") : current.LastContactThresholdNs,
            MaxTrailingLogs = fields.Has("MaxTrailingLogs") ? fields.UInt64("MaxTrailingLogs") : current.MaxTrailingLogs,
            MinQuorum = fields.Has("MinQuorum") ? fields.UInt("MinQuorum") : current.MinQuorum,
            ServerStabilizationTimeNs = fields.Has("ServerStabilizationTime")
                ? fields.DurationNs("ServerStabilizationTime") : current.ServerStabilizationTimeNs,
            RedundancyZoneTag = fields.Has("RedundancyZoneTag") ? fields.String("RedundancyZoneTag") : current.RedundancyZoneTag,
            DisableUpgradeMigration = fields.Has("DisableUpgradeMigration")
                ? fields.Bool("DisableUpgradeMigration") : current.DisableUpgradeMigration,
            UpgradeVersionTag = fields.Has("UpgradeVersionTag") ? fields.String("UpgradeVersionTag") : current.UpgradeVersionTag,
        };
        // Clients send the indexes back, but only the server sets them.
        _ = fields.UInt64("CreateIndex");
        _ = fields.UInt64("ModifyIndex");
        error = fields.Finish() ?? "";
        return error.Length == 0;
    }
}
