namespace Consul.Fast.Storage.Records;

/// <summary>A fact about the replicated state itself, such as the form in which intentions are kept. Immutable.</summary>
/// <param name="Key">Compared without regard to case.</param>
[ConsulStruct]
public sealed record SystemMetadataEntry(string Key, string Value, ulong CreateIndex = 0, ulong ModifyIndex = 0)
{
    /// <summary>The key for the form in which intentions are stored.</summary>
    public const string IntentionFormat = "intention-format";

    /// <summary>Its value once they are configuration entries.</summary>
    public const string IntentionsAreConfigEntries = "config-entry";

    /// <summary>The key of the cluster's id.</summary>
    public const string ClusterId = "cluster-id";

    /// <summary>The key that the leader writes after a snapshot restore. Only the entry's index matters.</summary>
    public const string LastRestore = "last-restore";
}
