using System.Collections.Concurrent;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>
/// Caches responses by question. An entry is valid as long as the state it was built from is unchanged. After that, or if its rows
/// came from another agent, it is reused only if a new read returns the same row objects. Thread safe; lookups do not allocate.
/// </summary>
/// <param name="limit">The size limit in bytes. Exceeding it clears the cache, which later queries repopulate.</param>
internal sealed class DnsResponseCache(long limit = DnsResponseCache.DefaultLimit)
{
    public const long DefaultLimit = 8 * 1024 * 1024;

    /// <summary>
    /// Entries are revalidated after this time even if the state is unchanged, because a token's permissions and a server's staleness can
    /// change independently.
    /// </summary>
    private const int FreshMs = 1000;

    private readonly ConcurrentDictionary<byte[], Entry> _entries = new(BytesComparer.Instance);
    private long _bytes;

    /// <summary>The approximate size of the cached responses in bytes.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>
    /// Returns whether the cached response is valid for the given state. An outdated entry still yields its response and source rows.
    /// </summary>
    /// <param name="version">The current state version.</param>
    /// <param name="now">The monotonic time, in milliseconds.</param>
    public bool TryFind(
        ReadOnlySpan<byte> question, ulong version, DnsSettings settings, long now, out EncodedResponse? response, out object? rows)
    {
        response = null;
        rows = null;
        if (!_entries.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(question, out Entry? entry)) return false;
        if (!ReferenceEquals(entry.Settings, settings)) return false;
        response = entry.Response;
        rows = entry.Rows;
        return Volatile.Read(ref entry.Version) == version && now - Volatile.Read(ref entry.CheckedAt) < FreshMs;
    }

    /// <summary>Caches a response, or marks the cached response as valid for a newer state.</summary>
    /// <param name="version">The state version for which the response is valid; 0 if every query must read the rows again.</param>
    public void Keep(byte[] question, ulong version, DnsSettings settings, long now, EncodedResponse response, object? rows)
    {
        bool isKnown = _entries.TryGetValue(question, out Entry? known);
        if (isKnown && ReferenceEquals(known!.Response, response) && ReferenceEquals(known.Settings, settings)
            && ReferenceEquals(known.Rows, rows))
        {
            Volatile.Write(ref known.Version, version);
            Volatile.Write(ref known.CheckedAt, now);
            return;
        }

        _entries[question] = new Entry(response, settings, rows) { Version = version, CheckedAt = now };
        long added = Entry.Bytes + question.Length + response.Bytes;
        if (Interlocked.Add(ref _bytes, added) <= limit) return;
        _entries.Clear();
        Interlocked.Exchange(ref _bytes, 0);
    }

    private sealed class Entry(EncodedResponse response, DnsSettings settings, object? rows)
    {
        /// <summary>The approximate overhead per entry in bytes.</summary>
        public const int Bytes = 150;

        /// <summary>Weak, because the rows are far larger than the response, and no read can return rows that nothing retains.</summary>
        private readonly WeakReference<object>? _rows = rows is null ? null : new(rows);

        public ulong Version;
        public long CheckedAt;

        public EncodedResponse Response => response;

        public DnsSettings Settings => settings;

        public object? Rows => _rows is not null && _rows.TryGetTarget(out object? target) ? target : null;
    }
}
