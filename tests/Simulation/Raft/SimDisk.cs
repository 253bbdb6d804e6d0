using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>A server's durable storage, which survives crashes. Log writes go through <see cref="SimWriter"/> first.</summary>
internal sealed class SimDisk : ILogStore, ISnapshotStore
{
    private const int RetainedSnapshots = 2;

    private readonly List<LogEntry> _entries = [];
    private readonly HashSet<(ulong Index, ulong Term)> _everWritten = [];
    private readonly List<(SnapshotMeta Meta, byte[] State)> _snapshots = [];
    private int _snapshotsMade;

    public ulong FirstIndex => _entries.Count == 0 ? 0 : _entries[0].Index;

    public ulong LastIndex => _entries.Count == 0 ? 0 : _entries[^1].Index;

    public ulong SnapshotIndex => _snapshots.Count == 0 ? 0 : _snapshots[0].Meta.Index;

    public HardState HardState { get; private set; } = new(0, 0, "");

    public string Location => "disk";

    /// <summary>The newest entry in the log or the snapshot.</summary>
    public (ulong Index, ulong Term) LastEntry =>
        LastIndex > SnapshotIndex ? (LastIndex, _entries[^1].Term) : (SnapshotIndex, _snapshots.Count == 0 ? 0 : _snapshots[0].Meta.Term);

    public DiskImage Copy() => new(HardState, [.. _entries], [.. _snapshots]);

    /// <summary>Replaces everything on the disk, including what was synced.</summary>
    public void Load(DiskImage image)
    {
        HardState = image.HardState;
        _entries.Clear();
        _everWritten.Clear();
        Append(image.Entries);
        _snapshots.Clear();
        _snapshots.AddRange(image.Snapshots);
    }

    public void Append(ReadOnlySpan<LogEntry> entries)
    {
        foreach (LogEntry entry in entries)
        {
            if (_entries.Count > 0 && entry.Index > LastIndex + 1) Reset();
            if (_entries.Count > 0 && entry.Index <= LastIndex)
            {
                int keep = entry.Index <= FirstIndex ? 0 : (int)(entry.Index - FirstIndex);
                _entries.RemoveRange(keep, _entries.Count - keep);
            }

            _entries.Add(entry);
            _everWritten.Add((entry.Index, entry.Term));
        }
    }

    public void SetHardState(HardState state) => HardState = state;

    public void Sync()
    {
        // Everything written here is already durable. The writer simulates sync latency and failures.
    }

    public bool TryRead(ulong index, out LogEntry entry)
    {
        bool found = _entries.Count > 0 && index >= FirstIndex && index <= LastIndex;
        entry = found ? _entries[(int)(index - FirstIndex)] : null!;
        return found;
    }

    /// <summary>Returns true if the entry is in the log or covered by the snapshot.</summary>
    public bool Holds(ulong index, ulong term) =>
        index <= SnapshotIndex || (TryRead(index, out LogEntry entry) && entry.Term == term);

    /// <summary>Returns true if the entry was ever durable, even if it has since been overwritten.</summary>
    public bool HeldOnce(ulong index, ulong term) => index <= SnapshotIndex || _everWritten.Contains((index, term));

    public void TruncateHead(ulong index)
    {
        if (_entries.Count > 0 && index >= FirstIndex) _entries.RemoveRange(0, (int)Math.Min(index - FirstIndex + 1, (ulong)_entries.Count));
    }

    public void Reset() => _entries.Clear();

    public void Dispose()
    {
        // In-memory only, so there is nothing to release.
    }

    public IReadOnlyList<SnapshotMeta> List() => [.. _snapshots.Select(s => s.Meta)];

    public IReadOnlyList<string> FindDamage() => [];

    public Stream Open(SnapshotMeta snapshot) => new MemoryStream(_snapshots.Find(s => s.Meta.Id == snapshot.Id).State, writable: false);

    /// <summary>Returns the snapshot that ends at <paramref name="index"/>, or null if it has been deleted.</summary>
    public byte[]? SnapshotAt(ulong index) => _snapshots.Find(s => s.Meta.Index == index).State;

    /// <summary>Stores an installed or restored snapshot, and deletes snapshots ahead of it, which belong to a diverged history.</summary>
    public SnapshotMeta ReplaceSnapshots(ulong index, ulong term, ConfigurationPoint configuration, byte[] state)
    {
        _snapshots.RemoveAll(s => s.Meta.Index > index || s.Meta.Term > term);
        return StoreSnapshot(index, term, configuration.Configuration, configuration.Index, state);
    }

    public SnapshotMeta StoreSnapshot(ulong index, ulong term, ClusterConfiguration configuration, ulong configurationIndex, byte[] state)
    {
        SnapshotMeta meta = new($"{term}-{index}-{_snapshotsMade++}", index, term, configuration, configurationIndex, state.Length);
        _snapshots.Add((meta, state));
        _snapshots.Sort(static (a, b) => (b.Meta.Term, b.Meta.Index).CompareTo((a.Meta.Term, a.Meta.Index)));
        if (_snapshots.Count > RetainedSnapshots) _snapshots.RemoveRange(RetainedSnapshots, _snapshots.Count - RetainedSnapshots);
        return meta;
    }

    public void Remove(SnapshotMeta snapshot) => _snapshots.RemoveAll(s => s.Meta.Id == snapshot.Id);

    public ISnapshotSink Create(ulong index, ulong term, ClusterConfiguration configuration, ulong configurationIndex) =>
        throw new NotSupportedException("snapshots are stored whole");
}

/// <summary>The contents of a disk at one instant.</summary>
internal sealed record DiskImage(HardState HardState, LogEntry[] Entries, (SnapshotMeta Meta, byte[] State)[] Snapshots)
{
    public static readonly DiskImage Empty = new(new HardState(0, 0, ""), [], []);
}
