using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>
/// Answers by question, used again as long as the state is the one that they were made from. Thread safe; finding one allocates
/// nothing.
/// </summary>
/// <param name="limit">In bytes. Beyond it all are forgotten, and what is in use comes back with its next question.</param>
internal sealed class DnsResponseCache(long limit = DnsResponseCache.DefaultLimit)
{
    public const long DefaultLimit = 8 * 1024 * 1024;

    /// <summary>
    /// After this time the state is asked again even if it has not changed: the rights of a token, and the age of what a server knows,
    /// change without it.
    /// </summary>
    private const int FreshMs = 1000;

    private readonly ConcurrentDictionary<byte[], Entry> _entries = new(Comparer.Instance);
    private long _bytes;

    /// <summary>Bytes of the answers that are kept, about.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The answer to a question, if it is right for this state, and in any case what it was made of.</summary>
    /// <param name="version">Of the state.</param>
    /// <param name="now">Milliseconds of <see cref="Environment.TickCount64"/>.</param>
    public bool TryFind(
        ReadOnlySpan<byte> question, ulong version, DnsSettings settings, long now, out StoredAnswer? answer, out object? rows)
    {
        answer = null;
        rows = null;
        if (!_entries.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(question, out Entry? entry)) return false;
        if (!ReferenceEquals(entry.Settings, settings)) return false;
        answer = entry.Answer;
        rows = entry.Rows;
        return Volatile.Read(ref entry.Version) == version && now - Volatile.Read(ref entry.CheckedAt) < FreshMs;
    }

    /// <summary>Keeps an answer, or notes that it is right for a later state as well.</summary>
    public void Keep(byte[] question, ulong version, DnsSettings settings, long now, StoredAnswer answer, object? rows)
    {
        bool isKnown = _entries.TryGetValue(question, out Entry? known);
        if (isKnown && ReferenceEquals(known!.Answer, answer) && ReferenceEquals(known.Settings, settings))
        {
            Volatile.Write(ref known.Version, version);
            Volatile.Write(ref known.CheckedAt, now);
            return;
        }

        _entries[question] = new Entry(answer, settings, rows) { Version = version, CheckedAt = now };
        long added = Entry.Bytes + question.Length + answer.Bytes;
        if (Interlocked.Add(ref _bytes, added) <= limit) return;
        _entries.Clear();
        Interlocked.Exchange(ref _bytes, 0);
    }

    private sealed class Entry(StoredAnswer answer, DnsSettings settings, object? rows)
    {
        /// <summary>What it takes in the table, about.</summary>
        public const int Bytes = 150;

        public ulong Version;
        public long CheckedAt;

        public StoredAnswer Answer => answer;

        public DnsSettings Settings => settings;

        public object? Rows => rows;
    }

    /// <summary>Questions as keys, also looked up by span.</summary>
    private sealed class Comparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
    {
        public static readonly Comparer Instance = new();

        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public int GetHashCode([DisallowNull] byte[] obj) => GetHashCode(obj.AsSpan());

        public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

        public int GetHashCode(ReadOnlySpan<byte> alternate)
        {
            var hash = new HashCode();
            hash.AddBytes(alternate);
            return hash.ToHashCode();
        }

        public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
    }
}
