namespace Consul.Fast.Storage.State;

/// <summary>Reads of the KV change log.</summary>
public sealed partial class ClusterState
{
    /// <summary>
    /// The index of the last command in this state, from which a reader of this state follows changes. Right after a snapshot is loaded,
    /// it is a lower index after which the snapshot has no changes to keys or to the catalog.
    /// </summary>
    public ulong LastIndex { get; }

    /// <summary>
    /// False if a snapshot has replaced earlier state and no command has followed. The next command ends all earlier streams in a resync.
    /// </summary>
    public bool AreChangeLogsSettled => LastIndex >= Logs.Kv.SettledAt;

    internal ChangeLogs Logs { get; }

    /// <summary>Collects the changes to the selected keys between an index and this state, in commit order.</summary>
    /// <param name="limit">The size in bytes, at least 1, after which no further command's changes are added.</param>
    /// <param name="found">Must be empty. Its contents are undefined if the result is false.</param>
    /// <param name="through">The index up to which <paramref name="found"/> is complete.</param>
    /// <returns>False if the log no longer has all changes after the index.</returns>
    public bool TryReadKvChanges(ulong after, KvSelector selector, long limit, List<KvLogEntry> found, out ulong through) =>
        Logs.Kv.TryRead(after, LastIndex, change => selector.Matches(change.Key), limit, found, out through);
}
