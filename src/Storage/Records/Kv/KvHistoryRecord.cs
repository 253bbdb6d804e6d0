namespace Consul.Fast.Storage.Records;

/// <summary>
/// One command's change to one key, with the version that it replaced. The version that the command wrote is in the key's next record, or
/// is the current entry.
/// </summary>
[ConsulStruct]
public sealed record KvHistoryRecord : ILeveled
{
    /// <summary>The approximate memory of a record and its table rows, excluding its key and value.</summary>
    internal const int OverheadBytes = 256;

    public byte[] Key { get; init; } = [];

    /// <summary>The Raft index of the command.</summary>
    public ulong Index { get; init; }

    /// <summary>The entry before the command; null if the key did not exist.</summary>
    public DirEntry? Previous { get; init; }

    /// <summary>
    /// The index of the key's preceding change; 0 if the key had not existed since the rule's oldest index. After a purge it equals
    /// <see cref="Index"/>, so that servers of every level treat all earlier states of the key as unknown.
    /// </summary>
    public ulong PreviousIndex { get; init; }

    /// <summary>When the command was proposed, by the leader's clock.</summary>
    public GoTime Time { get; init; }

    /// <summary>The accessor ID of the token that made the change; empty without ACLs, and for the leader's own commands.</summary>
    public string Accessor { get; init; } = "";

    StateFeature? ILeveled.RequiredFeature => KvHistoryRule.Feature;

    /// <summary>Returns whether the versions before this change were purged.</summary>
    public bool IsPurged() => PreviousIndex == Index;

    /// <summary>Returns the size that counts against <see cref="KvHistoryRule.MaxBytes"/>. The key is stored twice.</summary>
    public int MeasureBytes() => OverheadBytes + (2 * Key.Length) + (Previous?.Value?.Length ?? 0);
}
