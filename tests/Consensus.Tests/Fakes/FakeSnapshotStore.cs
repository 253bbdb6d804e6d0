namespace Consul.Fast.Consensus.Tests.Fakes;

/// <summary>An in-memory snapshot store. Individual snapshots can be made unreadable, and commits can be made to fail.</summary>
internal sealed class FakeSnapshotStore : ISnapshotStore
{
    private readonly Lock _lock = new();
    private readonly List<(SnapshotMeta Meta, byte[] State)> _snapshots = [];

    public HashSet<string> Damaged { get; } = [];

    public string? CommitError { get; set; }

    /// <summary>Makes an uncommitted snapshot unreadable.</summary>
    public string? WrittenError { get; set; }

    /// <summary>Runs before a snapshot becomes visible.</summary>
    public Action? BeforeCommit { get; set; }

    public IReadOnlyList<SnapshotMeta> List()
    {
        lock (_lock) return [.. _snapshots.OrderByDescending(k => (k.Meta.Term, k.Meta.Index)).Select(k => k.Meta)];
    }

    /// <summary>Damage reports for snapshots that cannot even be listed.</summary>
    public List<string> Unlisted { get; } = [];

    public IReadOnlyList<string> FindDamage() => Unlisted;

    public string Location => "fakes";

    public ISnapshotSink Create(ulong index, ulong term, ClusterConfiguration configuration, ulong configurationIndex) =>
        new Sink(this, new SnapshotMeta($"{term}-{index}-0", index, term, configuration, configurationIndex, 0));

    public Stream Open(SnapshotMeta snapshot)
    {
        if (Damaged.Contains(snapshot.Id)) throw new InvalidDataException($"{snapshot.Id}: bad block at 0");
        lock (_lock) return new MemoryStream(_snapshots.Last(k => k.Meta.Id == snapshot.Id).State, writable: false);
    }

    public void Remove(SnapshotMeta snapshot)
    {
        lock (_lock) _snapshots.RemoveAll(k => k.Meta.Id == snapshot.Id);
    }

    private sealed class Sink(FakeSnapshotStore store, SnapshotMeta meta) : ISnapshotSink
    {
        private readonly MemoryStream _state = new();

        public Stream Stream => _state;

        public Stream OpenWritten() => store.WrittenError is { } error
            ? throw new InvalidDataException(error) : new MemoryStream(_state.ToArray(), writable: false);

        public ValueTask<SnapshotMeta> CommitAsync()
        {
            store.BeforeCommit?.Invoke();
            if (store.CommitError is { } error) throw new IOException(error);
            SnapshotMeta complete = meta with { Size = _state.Length };
            lock (store._lock) store._snapshots.Add((complete, _state.ToArray()));
            return ValueTask.FromResult(complete);
        }

        public ValueTask DisposeAsync() => _state.DisposeAsync();
    }
}
