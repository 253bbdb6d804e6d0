using System.Collections.Concurrent;
using System.Text.Json;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Caches the JSON of each row of a list, for responses that list the same rows in a different order every time. An entry is reused only
/// if the requested list has the same rows; rows are immutable, so the same rows produce the same bytes. Thread safe.
/// </summary>
internal sealed class JsonRowCache<T>
    where T : class
{
    /// <summary>The fixed overhead of an entry, and of each row, in addition to the JSON.</summary>
    private const int EntryBytes = 512;
    private const int RowBytes = 24;

    private readonly ConcurrentDictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly ResponseCacheBudget _memory;
    private readonly Action<Utf8JsonWriter, T> _write;

    /// <param name="memory">Bounds the memory of cached responses.</param>
    /// <param name="write">Writes one row.</param>
    public JsonRowCache(ResponseCacheBudget memory, Action<Utf8JsonWriter, T> write)
    {
        _memory = memory;
        _write = write;
        memory.Join(_entries.Clear);
    }

    /// <summary>Returns the compact JSON of each row. A long list is encoded off the connection thread.</summary>
    /// <param name="key">Identifies the query; each distinct query has its own entry.</param>
    /// <param name="rows">The list. It is retained and must never change.</param>
    public async ValueTask<IReadOnlyList<ReadOnlyMemory<byte>>> EncodeAsync(string key, IReadOnlyList<T> rows)
    {
        if (_entries.TryGetValue(key, out Entry? entry) && entry.IsOf(rows)) return entry.Json;
        if (rows.Count >= PayloadWork.LargeListRows) await HeavyWorkQueue.Payloads.EnterAsync();
        else if (rows.Count >= ConnectionThread.LongList) await ConnectionThread.LeaveAsync();
        int[] ends = new int[rows.Count];
        var buffer = new PooledBuffer();
        byte[] array;
        try
        {
            while (!PayloadWork.TryWriteJson(buffer, pretty: false, (rows, ends), WriteArray)) await HeavyWorkQueue.Payloads.EnterAsync();
            array = buffer.WrittenSpan.ToArray();
        }
        finally
        {
            buffer.Clear();
        }

        // One byte precedes each row: the opening bracket or a comma.
        var json = new ReadOnlyMemory<byte>[rows.Count];
        for (int i = 0; i < json.Length; i++) json[i] = array.AsMemory((i == 0 ? 1 : ends[i - 1] + 1)..ends[i]);
        _entries[key] = new Entry(rows, json);
        _memory.Note(EntryBytes + (key.Length * sizeof(char)) + array.Length + (rows.Count * RowBytes));
        return json;
    }

    /// <summary>Writes the rows as an array, and records the offset at which each row ends.</summary>
    private void WriteArray(Utf8JsonWriter writer, (IReadOnlyList<T> Rows, int[] Ends) list)
    {
        writer.WriteStartArray();
        for (int i = 0; i < list.Ends.Length; i++)
        {
            _write(writer, list.Rows[i]);
            list.Ends[i] = (int)writer.BytesCommitted + writer.BytesPending;
        }

        writer.WriteEndArray();
    }

    private sealed record Entry(IReadOnlyList<T> Rows, ReadOnlyMemory<byte>[] Json)
    {
        public bool IsOf(IReadOnlyList<T> rows) =>
            ReferenceEquals(Rows, rows) || Rows.SequenceEqual<T>(rows, ReferenceEqualityComparer.Instance);
    }
}
