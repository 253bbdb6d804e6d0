namespace Consul.Fast.Storage.Watches;

/// <summary>What one published batch changed. Filled by the state machine, read by the hub, reused for the next batch.</summary>
public sealed class ChangeSet
{
    private readonly List<Change> _changes = [];

    /// <summary>Changed rows, and with <see cref="Change.IsPrefix"/> key ranges that were removed as a whole.</summary>
    public IReadOnlyList<Change> Changes => _changes;

    public bool IsEmpty => _changes.Count == 0;

    public int Count => _changes.Count;

    /// <param name="table">The changed table.</param>
    /// <param name="key">The row's key; held by reference until the set is cleared.</param>
    public void Add(WatchTable table, byte[] key) => _changes.Add(new Change(table, key, IsPrefix: false));

    public void AddRange(WatchTable table, byte[] prefix) => _changes.Add(new Change(table, prefix, IsPrefix: true));

    public void Clear() => _changes.Clear();

    /// <summary>Drops all but the first <paramref name="count"/> changes, after a command is rolled back.</summary>
    public void Truncate(int count) => _changes.RemoveRange(count, _changes.Count - count);
}

public readonly record struct Change(WatchTable Table, byte[] Key, bool IsPrefix);
