namespace Consul.Fast.Consensus.Node;

/// <summary>An entry that a caller proposes.</summary>
/// <param name="Cancellation">Ends the caller's wait; the entry may still be committed.</param>
internal readonly record struct ProposedEntry(EntryType Type, CancellationToken Cancellation)
{
    public ReadOnlyMemory<byte> Data { get; init; }

    /// <summary>The chunks of a command that is too large for one entry, otherwise null.</summary>
    public Chunk[]? Chunks { get; init; }

    /// <summary>A membership change, else null.</summary>
    public ConfigurationChange? Change { get; init; }

    /// <summary>For a command, <see cref="RaftLoop.RestoreCount"/> when it was proposed.</summary>
    public int RestoreCount { get; init; }
}
