using Consul.Fast.Consensus;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>An in-memory snapshot store for development mode and tests. Retains the two newest snapshots.</summary>
public sealed class MemorySnapshotStore(TimeProvider time) : ISnapshotStore
{
    private const int Retained = 2;

    /// <summary>Newest first; replaced as a whole.</summary>
    private volatile StoredSnapshot[] _snapshots = [];

    public IReadOnlyList<SnapshotMeta> List() => [.. _snapshots.Select(k => k.Meta)];

    public IReadOnlyList<string> FindDamage() => [];

    public string Location => "memory";

    public ISnapshotSink Create(ulong index, ulong term, ClusterConfiguration configuration, ulong configurationIndex)
    {
        string id = $"{term}-{index}-{time.GetUtcNow().ToUnixTimeMilliseconds()}";
        return new Sink(this, new SnapshotMeta(id, index, term, configuration, configurationIndex, Size: 0));
    }

    public Stream Open(SnapshotMeta snapshot)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        StoredSnapshot stored = _snapshots.FirstOrDefault(k => k.Meta.Id == snapshot.Id) ??
            throw new FileNotFoundException($"snapshot {snapshot.Id} is gone");
        return new MemoryStream(stored.State, writable: false);
    }

    public void Remove(SnapshotMeta snapshot) => _snapshots = [.. _snapshots.Where(k => k.Meta.Id != snapshot.Id)];

    private sealed record StoredSnapshot(SnapshotMeta Meta, byte[] State);

    private sealed class Sink(MemorySnapshotStore store, SnapshotMeta meta) : ISnapshotSink
    {
        private readonly MemoryStream _state = new();

        public Stream Stream => _state;

        public Stream OpenWritten() => new MemoryStream(_state.GetBuffer(), 0, (int)_state.Length, writable: false);

        public ValueTask<SnapshotMeta> CommitAsync()
        {
            SnapshotMeta complete = meta with { Size = _state.Length };
            StoredSnapshot[] all = [new StoredSnapshot(complete, _state.ToArray()), .. store._snapshots];
            store._snapshots = [.. all.OrderByDescending(k => (k.Meta.Term, k.Meta.Index)).Take(Retained)];
            return ValueTask.FromResult(complete);
        }

        public ValueTask DisposeAsync() => _state.DisposeAsync();
    }
}
