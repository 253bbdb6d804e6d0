namespace Consul.Fast.Daemon.Cli.Snapshot;

/// <summary>KV store usage, grouped by key prefix.</summary>
/// <param name="depth">The number of leading path segments to group by. 0 groups all keys under an empty name.</param>
/// <param name="filter">Only keys with this prefix are counted.</param>
internal sealed class KvBreakdown(int depth, string filter)
{
    private readonly Dictionary<string, UsageCounter> _counters = new(StringComparer.Ordinal);

    public long TotalBytes { get; private set; }

    /// <summary>Whether no key matched, in which case the breakdown is not printed.</summary>
    public bool IsEmpty => _counters.Count == 0;

    public UsageCounter[] Sorted() => UsageCounter.Sorted(_counters.Values);

    public void Add(string key, long bytes)
    {
        if (!key.StartsWith(filter, StringComparison.Ordinal)) return;
        string name = string.Join('/', key.Split('/').Take(depth));
        if (!_counters.TryGetValue(name, out UsageCounter? counter))
        {
            counter = new UsageCounter(name);
            _counters.Add(name, counter);
        }

        counter.Add(bytes);
        TotalBytes += bytes;
    }
}
