using System.Collections.Concurrent;

namespace Consul.Fast.Net.GoCompat;

/// <summary>Caches compiled patterns up to a total weight. The cache is cleared when it is full. Thread safe.</summary>
internal sealed class PatternCache
{
    /// <summary>A unit of weight takes about 16 bytes.</summary>
    public const int MaxWeight = 500_000;

    private const int EntryWeight = 100;

    private readonly ConcurrentDictionary<string, GoRegex> _patterns = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private int _weight;

    public GoRegex? Find(string pattern) => _patterns.GetValueOrDefault(pattern);

    public void Add(string pattern, GoRegex regex)
    {
        int weight = EntryWeight + regex.Size + pattern.Length;
        if (weight > MaxWeight) return;
        lock (_gate)
        {
            if (_weight + weight > MaxWeight)
            {
                _patterns.Clear();
                _weight = 0;
            }

            if (_patterns.TryAdd(pattern, regex)) _weight += weight;
        }
    }
}
