using System.Collections.Immutable;

namespace Consul.Fast.Daemon.Tests.Server.History;

/// <summary>
/// The reference model of one history rule. It retains every state in full, and tracks separately which changes the limits allow a server
/// to know. Immutable, so a copy serves as a snapshot.
/// </summary>
internal sealed record HistoryModel(ulong OldestIndex)
{
    public const string Prefix = "a/";
    public const int MaxVersions = 4;
    public const int MaxBytes = 4000;
    public const int MaxAgeSeconds = 60;

    public ImmutableSortedDictionary<string, Entry> Keys { get; private init; } =
        ImmutableSortedDictionary.Create<string, Entry>(StringComparer.Ordinal);

    public ImmutableList<Change> Retained { get; private init; } = [];

    private ImmutableList<(ulong Index, ImmutableSortedDictionary<string, Entry> Keys)> States { get; init; } = [];

    private ImmutableList<Change> PrunedByCount { get; init; } = [];

    private ImmutableList<(ulong After, ulong Before)> Gaps { get; init; } = [];

    /// <summary>Applies one command's writes in order. A null entry deletes its key.</summary>
    public HistoryModel Commit(ulong index, DateTimeOffset time, params IEnumerable<(string Key, Entry? Entry)> writes)
    {
        ImmutableSortedDictionary<string, Entry> keys = Keys;
        var changed = new SortedSet<string>(StringComparer.Ordinal);
        foreach ((string key, Entry? entry) in writes)
        {
            if (entry is not null || keys.ContainsKey(key)) changed.Add(key);
            keys = entry is null ? keys.Remove(key) : keys.SetItem(key, entry with { Index = index });
        }

        changed.RemoveWhere(static key => !key.StartsWith(Prefix, StringComparison.Ordinal));
        HistoryModel next = this with { Keys = keys, States = States.Add((index, keys)) };
        foreach (string key in changed)
            next = next.Add(new Change(key, index, time, 256 + (2 * key.Length) + (Keys.GetValueOrDefault(key)?.Value.Length ?? 0)));
        while (changed.Count > 0 && next.Retained.Sum(static change => change.Bytes) > MaxBytes && next.Retained[0].Index < index)
            next = next.RemoveOldest();
        return next;
    }

    public HistoryModel Prune(DateTimeOffset now) =>
        Retained is [var oldest, ..] && (now - oldest.Time).TotalSeconds >= MaxAgeSeconds ? RemoveOldest().Prune(now) : this;

    public HistoryModel Restore(ulong snapshotIndex, ulong restoreIndex) => this with { Gaps = Gaps.Add((snapshotIndex, restoreIndex)) };

    public bool IsDiscarded(ulong index) => Gaps.Any(gap => gap.After < index && index < gap.Before);

    /// <summary>Returns whether the server must be able to read the selected keys at an index.</summary>
    public bool IsKnown(ulong index, Func<string, bool> selects) =>
        index >= OldestIndex && !IsDiscarded(index) && !PrunedByCount.Any(change => change.Index > index && selects(change.Key));

    public ImmutableSortedDictionary<string, Entry> ReadAt(ulong index) =>
        States.FindLast(state => state.Index <= index).Keys ?? Keys.Clear();

    private HistoryModel Add(Change change)
    {
        ImmutableList<Change> all = Retained.Add(change), ofKey = all.FindAll(each => each.Key == change.Key);
        return ofKey.Count <= MaxVersions
            ? this with { Retained = all } : this with { Retained = all.Remove(ofKey[0]), PrunedByCount = PrunedByCount.Add(ofKey[0]) };
    }

    private HistoryModel RemoveOldest() => this with { OldestIndex = Retained[0].Index, Retained = Retained.RemoveAt(0) };

    public sealed record Entry(string Value, string Session = "", ulong Index = 0);

    public sealed record Change(string Key, ulong Index, DateTimeOffset Time, int Bytes);
}
