namespace Consul.Fast.Consensus;

/// <summary>One Raft log entry. Immutable; the byte arrays are owned by the entry and never changed.</summary>
/// <param name="Index">Position in the log, starting at 1.</param>
/// <param name="Term">Term of the leader that created the entry.</param>
/// <param name="Type">The kind of entry.</param>
/// <param name="Data">Payload: a command (message type byte and msgpack body), a configuration, or empty.</param>
/// <param name="Extensions">Chunking header, or empty.</param>
/// <param name="AppendedAt">The leader's clock, UTC; the zero time in bootstrap entries.</param>
public sealed record LogEntry(
    ulong Index,
    ulong Term,
    EntryType Type,
    ReadOnlyMemory<byte> Data,
    ReadOnlyMemory<byte> Extensions = default,
    DateTime AppendedAt = default);

/// <summary>Log entry types. The numeric values are used on the wire and in the log and must never change.</summary>
public enum EntryType : byte
{
    Command = 0,
    Noop = 1,
    AddPeer = 2,
    RemovePeer = 3,
    Barrier = 4,
    Configuration = 5,
}

/// <summary>The state, besides the log, that must be durable before a server sends any message in a term.</summary>
/// <param name="Term">The current term; 0 on a server that has never participated in Raft.</param>
/// <param name="VoteTerm">Term of the last vote cast; 0 for none.</param>
/// <param name="VotedFor">The candidate that received the last vote (<c>ip:port</c>), empty for none.</param>
/// <param name="IsUnproven">
/// Whether the server started without Raft data, and has not caught up with a leader since. It may have lost entries that it acknowledged,
/// so its vote does not show that a candidate has them.
/// </param>
public readonly record struct HardState(ulong Term, ulong VoteTerm, string VotedFor, bool IsUnproven = false);
