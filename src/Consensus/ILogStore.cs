namespace Consul.Fast.Consensus;

/// <summary>
/// Durable storage for the Raft log, term and vote. Only the log writer thread writes to it; <see cref="TryRead"/> and the index properties
/// may be called from any thread at any time.
/// </summary>
public interface ILogStore : IDisposable
{
    /// <summary>Index of the oldest retained entry; 0 when the log is empty.</summary>
    ulong FirstIndex { get; }

    /// <summary>Index of the newest entry written; 0 when the log is empty.</summary>
    ulong LastIndex { get; }

    /// <summary>The last state passed to <see cref="SetHardState"/>; recovered when the store is opened.</summary>
    HardState HardState { get; }

    /// <summary>
    /// Adds consecutive entries to the current batch. An index at or below <see cref="LastIndex"/> replaces that entry and
    /// removes everything after it. A gap is allowed only directly after a restore (see <see cref="Reset"/>).
    /// A failure, such as for lack of memory, discards the whole batch, as in <see cref="Sync"/>.
    /// </summary>
    void Append(ReadOnlySpan<LogEntry> entries);

    /// <summary>Adds term and vote to the current batch.</summary>
    void SetHardState(HardState state);

    /// <summary>
    /// Makes the current batch durable with one fsync. On failure (a full or broken disk) the whole batch is discarded: the in-memory view
    /// rolls back to the last durable batch, the exception reports the cause, and a later call may succeed.
    /// </summary>
    /// <exception cref="IOException">The batch is not durable.</exception>
    void Sync();

    /// <summary>Reads one durable or pending entry. Returns false if the index is below the head, above the tail or in a gap.</summary>
    bool TryRead(ulong index, out LogEntry entry);

    /// <summary>
    /// Reads consecutive entries, in bulk where that is cheaper. May be called from any thread, like <see cref="TryRead"/>.
    /// </summary>
    /// <returns>
    /// The number of entries read. Stops early at the first entry that <see cref="TryRead"/> would not find, or if the entries would use
    /// too much memory.
    /// </returns>
    int Read(ulong first, Span<LogEntry> entries)
    {
        int count = 0;
        while (count < entries.Length && TryRead(first + (ulong)count, out entries[count])) count++;
        return count;
    }

    /// <summary>Like <c>Read</c>, but may omit command payloads, for callers that need only the headers.</summary>
    int ReadHeads(ulong first, Span<LogEntry> entries) => Read(first, entries);

    /// <summary>
    /// Deletes the entries up to and including <paramref name="index"/> as part of the current batch. Their space is reclaimed by the
    /// <see cref="Sync"/> that makes the batch durable.
    /// </summary>
    void TruncateHead(ulong index);

    /// <summary>
    /// Deletes all entries, so that the next entry may have any index. Used when a snapshot replaces the log. Part of the current batch,
    /// like <see cref="TruncateHead"/>. Term and vote are preserved.
    /// </summary>
    void Reset();
}
