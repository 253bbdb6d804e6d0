using Consul.Fast.Consensus.Core;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Consensus.Node;

/// <summary>Recovers the core's and the state machine's state from disk. Runs once, before any loop starts.</summary>
internal sealed class Recovery(ILogStore log, ISnapshotStore snapshots, IStateMachine machine, ILogger logger)
{
    private const ulong ScanBlock = 256;

    /// <summary>Describes the snapshots that could not be restored.</summary>
    private readonly List<string> _damages = [];

    private readonly HashSet<string> _listedIds = [];

    /// <exception cref="InvalidDataException">No snapshot is readable, or the log does not follow it.</exception>
    public RecoveredState Run()
    {
        SnapshotMeta? snapshot = RestoreNewest();
        ulong snapshotIndex = snapshot?.Index ?? 0;
        ConfigurationPoint configuration = snapshot is null
            ? ConfigurationPoint.None
            : new ConfigurationPoint(snapshot.Configuration, snapshot.ConfigurationIndex);
        RecoveredState state = new(
            log.HardState,
            snapshotIndex,
            snapshot?.Term ?? 0,
            configuration,
            snapshotIndex + 1,
            snapshotIndex,
            TermSpans.Empty,
            configuration,
            configuration);
        AddListedIds(configuration.Configuration);
        if (Follows(snapshot) && log.LastIndex > snapshotIndex) state = ScanLog(state);
        if (state.Latest.Index > 0)
        {
            Log.InitialConfiguration(logger, state.Latest.Index, RaftLoop.Describe(state.Latest.Configuration));
        }

        // A server's first write has a term, and so records the flag. Only a leader's snapshot can be stored before that write.
        bool isUnproven = state.HardState is { IsUnproven: true } or { Term: 0 } || state.LastIndex == 0;
        return state with { HardState = state.HardState with { IsUnproven = isUnproven }, ListedIds = _listedIds };
    }

    private void AddListedIds(ClusterConfiguration configuration) =>
        _listedIds.UnionWith(configuration.Servers.Select(static server => server.Id));

    /// <summary>
    /// Resets the log and returns false if it conflicts with the snapshot. This happens if the server crashed between storing a leader's
    /// snapshot and removing the log that the snapshot replaces. Even a log that ends at the snapshot's index must go, because new entries
    /// would extend it, and the next start would discard them with it.
    /// </summary>
    private bool Follows(SnapshotMeta? snapshot)
    {
        if (snapshot is null || !log.TryRead(snapshot.Index, out LogEntry entry) || entry.Term == snapshot.Term) return true;
        log.Reset();
        log.Sync();
        return false;
    }

    /// <summary>Restores the newest readable snapshot. Returns null if there are no snapshots.</summary>
    private SnapshotMeta? RestoreNewest()
    {
        _damages.AddRange(snapshots.FindDamage());
        foreach (SnapshotMeta snapshot in snapshots.List())
        {
            try
            {
                using Stream state = snapshots.Open(snapshot);
                machine.Replace(machine.Read(state));
                Log.SnapshotRestored(logger, snapshot.Id);
                return snapshot;
            }
            catch (Exception e) when (e is IOException or InvalidDataException)
            {
                Log.SnapshotUnreadable(logger, snapshot.Id, e.Message);
                _damages.Add($"snapshot {snapshot.Id}: {e.Message}");
            }
        }

        // With no snapshot, the log may be complete. With a corrupt snapshot, an unknown amount of data is missing.
        return _damages.Count == 0
            ? null
            : throw new InvalidDataException($"failed to load any existing snapshots: {string.Join("; ", _damages)}");
    }

    private RecoveredState ScanLog(RecoveredState state)
    {
        if (log.FirstIndex > state.SnapshotIndex + 1)
        {
            string found = state.SnapshotIndex == 0 ? "holds no snapshot" : $"holds no snapshot after entry {state.SnapshotIndex}";
            if (_damages.Count > 0) found += $" that is intact: {string.Join("; ", _damages)}";
            throw new InvalidDataException($"the raft log starts at entry {log.FirstIndex}, but {snapshots.Location} {found}");
        }

        TermSpans terms = TermSpans.Empty;
        ConfigurationPoint latest = state.Latest;
        ConfigurationPoint committed = state.Committed;
        var block = new LogEntry[ScanBlock];
        ulong last = log.LastIndex;
        for (ulong first = log.FirstIndex; first <= last;)
        {
            int count = log.ReadHeads(first, block.AsSpan(0, (int)Math.Min(ScanBlock, last - first + 1)));
            if (count == 0) throw new InvalidDataException($"log entry {first} is missing");
            foreach (LogEntry entry in block.AsSpan(0, count))
            {
                terms = terms.With(entry.Index, entry.Term);
                if (entry.Index <= state.SnapshotIndex || !ConfigurationCodec.TryDecode(entry, out ClusterConfiguration decoded)) continue;
                AddListedIds(decoded);
                committed = latest;
                latest = new ConfigurationPoint(decoded, entry.Index);
            }

            first += (ulong)count;
        }

        return state with
        {
            FirstIndex = log.FirstIndex,
            LastIndex = last,
            Terms = terms,
            Latest = latest,
            Committed = committed,
        };
    }
}
