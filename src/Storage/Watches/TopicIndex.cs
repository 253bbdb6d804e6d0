namespace Consul.Fast.Storage.Watches;

/// <summary>
/// The watched topics of one table. A changed key is matched with one exact lookup plus one lookup per watched prefix length, so the cost
/// does not grow with the number of unaffected waiters.
/// </summary>
internal sealed class TopicIndex
{
    private readonly Dictionary<byte[], TopicList> _exact = new(BytesComparer.Instance);
    private readonly Dictionary<byte[], TopicList> _prefixes = new(BytesComparer.Instance);
    private readonly SortedDictionary<int, int> _prefixLengths = [];

    public void Subscribe(ReadOnlySpan<byte> key, bool isPrefix, Waiter waiter)
    {
        Dictionary<byte[], TopicList> topics = isPrefix ? _prefixes : _exact;
        if (!topics.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out TopicList? list))
        {
            list = new TopicList(this, key.ToArray(), isPrefix);
            topics.Add(list.Key, list);
            if (isPrefix) _prefixLengths[key.Length] = _prefixLengths.GetValueOrDefault(key.Length) + 1;
        }

        list.Add(waiter.NextWait());
    }

    /// <summary>Removes a topic that has no waiters left.</summary>
    public void Drop(TopicList list)
    {
        byte[] key = list.Key;
        if (!list.IsPrefix)
        {
            _exact.Remove(key);
            return;
        }

        _prefixes.Remove(key);
        if (--_prefixLengths[key.Length] == 0) _prefixLengths.Remove(key.Length);
    }

    /// <summary>Adds the topic lists affected by a change.</summary>
    public void Match(in Change change, List<TopicList> matches)
    {
        if (change.IsPrefix) MatchRange(change.Key, matches);
        else if (_exact.TryGetValue(change.Key, out TopicList? exact)) matches.Add(exact);
        if (_prefixLengths.Count == 0) return;
        var lookup = _prefixes.GetAlternateLookup<ReadOnlySpan<byte>>();
        foreach ((int length, _) in _prefixLengths)
        {
            if (length > change.Key.Length) break;
            if (lookup.TryGetValue(change.Key.AsSpan(0, length), out TopicList? list)) matches.Add(list);
        }
    }

    public void MatchAll(List<TopicList> matches)
    {
        matches.AddRange(_exact.Values);
        matches.AddRange(_prefixes.Values);
    }

    /// <summary>
    /// Matches the topics inside a deleted range. Prefix topics that contain the range are matched by the per-length lookups.
    /// </summary>
    private void MatchRange(byte[] range, List<TopicList> matches)
    {
        foreach ((byte[] key, TopicList list) in _exact)
        {
            if (key.AsSpan().StartsWith(range)) matches.Add(list);
        }

        foreach ((byte[] key, TopicList list) in _prefixes)
        {
            if (key.Length > range.Length && key.AsSpan().StartsWith(range)) matches.Add(list);
        }
    }
}
