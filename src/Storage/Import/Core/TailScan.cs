using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Storage.Import.Core;

/// <summary>
/// Follows the entries behind a snapshot. Consul stores no commit index, so all of them count, as they would if this server were elected.
/// </summary>
/// <param name="snapshot">Null if the server has none yet.</param>
internal sealed class TailScan(SnapshotMeta? snapshot)
{
    /// <summary>The position after the entries that were listed so far.</summary>
    public ConsulPosition Position { get; private set; } = snapshot is null ? default : new(snapshot.Term, snapshot.Index, snapshot.Index);

    /// <summary>The Raft configuration at <see cref="Position"/>.</summary>
    public ClusterConfiguration Servers { get; private set; } = snapshot?.Configuration ?? ClusterConfiguration.Empty;

    /// <summary>The entry at which the log was cut, because its term is below the snapshot's; null if there is none.</summary>
    public ulong? StaleIndex { get; private set; }

    /// <summary>Lists the commands among the entries.</summary>
    /// <param name="entries">The log's entries above the snapshot's index.</param>
    /// <exception cref="InvalidDataException">The log has a gap, a falling term, or an entry of an unknown type.</exception>
    public IEnumerable<LogEntry> ListCommands(IEnumerable<LogEntry> entries)
    {
        foreach (LogEntry entry in entries)
        {
            if (entry.Index != Position.Index + 1)
                throw new InvalidDataException($"entry {Position.Index + 1} is missing: the log continues with entry {entry.Index}");
            if (entry.Term < Position.Term)
            {
                // A follower that installs a snapshot may retain a deposed leader's entries directly behind it. Elsewhere, terms only rise.
                if (Position.Index > Position.SnapshotIndex)
                    throw new InvalidDataException($"the log is damaged: entry {entry.Index} has an earlier term than the entry before it");
                StaleIndex = entry.Index;
                yield break;
            }

            Position = Position with { Term = entry.Term, Index = entry.Index };
            if (entry.Type == EntryType.Command) yield return entry;
            else if (ConfigurationCodec.TryDecode(entry, out ClusterConfiguration servers)) Servers = servers;
            else if (entry.Type is not (EntryType.Noop or EntryType.Barrier))
                throw new InvalidDataException($"entry {entry.Index}, of the Raft type {(int)entry.Type}, cannot be decoded");
        }
    }
}
