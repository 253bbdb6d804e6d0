using System.Collections.Concurrent;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>
/// Caches responses by question. An entry is valid as long as the state it was built from is unchanged. After that, or if its rows
/// came from another agent, it is reused only if a new read returns the same row objects. Thread safe; lookups do not allocate.
/// </summary>
/// <param name="limit">In bytes; null for the memory budget's share. Exceeding it clears the cache, which later queries repopulate.</param>
internal sealed class DnsResponseCache(long? limit = null)
{
    /// <summary>
    /// Entries are revalidated after this time even if the state is unchanged, because a token's permissions and a server's staleness can
    /// change independently.
    /// </summary>
    private const int FreshMs = 1000;

    private readonly ConcurrentDictionary<byte[], Entry> _entries = new(BytesComparer.Instance);
    private readonly long _limit = limit ?? MemoryBudget.Process.DnsResponseBytes;
    private long _bytes;

    /// <summary>The approximate size of the cached responses in bytes.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Returns the entry for a question, which may be outdated, or null.</summary>
    public Entry? Find(ReadOnlySpan<byte> question, DnsSettings settings) =>
        _entries.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(question, out Entry? entry)
        && ReferenceEquals(entry.Settings, settings) ? entry : null;

    /// <summary>Caches a lookup's response, or marks the cached response as valid for a newer state.</summary>
    /// <param name="version">The state version for which the response is valid; 0 if every query must read the rows again.</param>
    /// <param name="now">The monotonic time, in milliseconds.</param>
    public void Keep(byte[] question, DnsLookup lookup, EncodedResponse response, ulong version, long now)
    {
        if (Find(question, lookup.Settings) is { } known && ReferenceEquals(known.Response, response)
            && ReferenceEquals(known.Rows, lookup.Rows))
        {
            known.Validate(version, now);
            return;
        }

        var entry = new Entry(question, lookup, response);
        entry.Validate(version, now);
        _entries[question] = entry;
        long added = Entry.Bytes + (Entry.BytesPerKeyByte * question.Length) + response.Bytes;
        if (Interlocked.Add(ref _bytes, added) <= _limit) return;
        _entries.Clear();
        Interlocked.Exchange(ref _bytes, 0);
    }

    /// <summary>A response, with what the next lookup of its question can reuse.</summary>
    internal sealed class Entry(byte[] key, DnsLookup lookup, EncodedResponse response)
    {
        /// <summary>The approximate overhead per entry in bytes.</summary>
        public const int Bytes = 300;

        /// <summary>An entry has its name in the key, as bytes and as text.</summary>
        public const int BytesPerKeyByte = 4;

        /// <summary>Weak, because the rows are far larger than the response, and no read can return rows that nothing retains.</summary>
        private readonly WeakReference<object>? _rows = lookup.Rows is null ? null : new(lookup.Rows);

        private ulong _version;
        private long _checkedAt;

        public byte[] Key => key;

        public byte[] Name { get; } = lookup.Name;

        public QuestionName? ParsedName { get; } = lookup.ParsedName;

        public DnsSettings Settings { get; } = lookup.Settings;

        public EncodedResponse Response => response;

        public object? Rows => _rows is not null && _rows.TryGetTarget(out object? target) ? target : null;

        /// <summary>Returns whether the response is valid for a version of the state, without another read.</summary>
        public bool IsValid(ulong version, long now) =>
            Volatile.Read(ref _version) == version && now - Volatile.Read(ref _checkedAt) < FreshMs;

        public void Validate(ulong version, long now)
        {
            Volatile.Write(ref _version, version);
            Volatile.Write(ref _checkedAt, now);
        }
    }
}
