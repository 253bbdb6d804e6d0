using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server;

/// <summary>Whether intentions may be changed now: the mesh has to be on, and a leader must have left their old form behind.</summary>
internal static class IntentionGate
{
    public const string NotMigrated = "Intentions are read only while being upgraded to config entries";

    /// <returns>Null when they may, otherwise the error.</returns>
    public static string? Refusal(IServerContext server)
    {
        if (!server.Acl.HasMesh) return PrimaryRouting.MeshDisabled;
        string? format = server.Store.Current.SystemMetadata(SystemMetadataEntry.IntentionFormat, watches: null);
        return format == SystemMetadataEntry.IntentionsAreConfigEntries ? null : NotMigrated;
    }

    /// <summary>The same for an entry, of which only one kind holds intentions.</summary>
    public static string? Refusal(IServerContext server, string kind) =>
        kind == ConfigEntryKinds.ServiceIntentions ? Refusal(server) : null;
}
