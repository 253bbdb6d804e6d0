namespace Consul.Fast.Storage.Log;

/// <summary>
/// The log is damaged before its tail, so acknowledged entries are lost. Never thrown for a torn last batch, which is truncated instead.
/// </summary>
public sealed class LogDamagedException(string what, string file, long offset, ulong lastGoodIndex)
    : IOException($"raft log is damaged: {what} (file {file}, byte offset {offset}, last good index {lastGoodIndex})")
{
    /// <summary>The damaged file.</summary>
    public string File { get; } = file;

    /// <summary>The offset in <see cref="File"/> at which the damage starts.</summary>
    public long Offset { get; } = offset;

    /// <summary>The last entry that was readable before the damage; 0 for none.</summary>
    public ulong LastGoodIndex { get; } = lastGoodIndex;
}
