using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Decides whether intentions may be written. Connect must be enabled, and a leader must have migrated legacy intentions to config entries.
/// </summary>
internal static class IntentionGate
{
    public const string NotMigrated = "Intentions are read only while being upgraded to config entries";

    /// <returns>The error, or null if writes are allowed.</returns>
    public static string? FindError(IServerContext server)
    {
        if (!server.Acl.HasMesh) return PrimaryRouting.MeshDisabled;
        string? format = server.Store.Current.SystemMetadata(SystemMetadataEntry.IntentionFormat, watches: null);
        return format == SystemMetadataEntry.IntentionsAreConfigEntries ? null : NotMigrated;
    }

    /// <summary>Checks a config entry write. Only <c>service-intentions</c> entries are restricted.</summary>
    public static string? FindError(IServerContext server, string kind) =>
        kind == ConfigEntryKinds.ServiceIntentions ? FindError(server) : null;
}
