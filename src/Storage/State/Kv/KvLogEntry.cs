using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>A change in the KV change log.</summary>
/// <param name="Index">The Raft index of the command. The changes of a transaction share it.</param>
/// <param name="Entry">The new entry; null if the key was deleted.</param>
public readonly record struct KvLogEntry(ulong Index, byte[] Key, DirEntry? Entry) : ILoggedChange
{
    private const int Overhead = 128;

    /// <summary>The approximate size of a change, in memory or encoded.</summary>
    public int Size => GetSize(Key, Entry);

    /// <inheritdoc cref="Size"/>
    public static int GetSize(ReadOnlySpan<byte> key, DirEntry? entry) => Overhead + key.Length + (entry?.Value?.Length ?? 0);

    /// <summary>Returns the approximate size of an entry, in memory or encoded.</summary>
    public static long GetSize(KvRow row) => Overhead + row.Key.Length + row.Value.Length;

    /// <summary>Returns the approximate size of entries, in memory or encoded.</summary>
    public static long GetSize(IReadOnlyList<KvRow> rows) => rows.Sum(static row => GetSize(row));
}

/// <summary>Selects one key, or all keys with a prefix.</summary>
public readonly struct KvSelector(ReadOnlyMemory<byte> key, bool isPrefix)
{
    public ReadOnlySpan<byte> Key => key.Span;

    public bool IsPrefix => isPrefix;

    public bool Matches(ReadOnlySpan<byte> other) => isPrefix ? other.StartsWith(Key) : other.SequenceEqual(Key);
}
