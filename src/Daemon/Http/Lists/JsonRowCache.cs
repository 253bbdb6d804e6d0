using System.Runtime.CompilerServices;
using System.Text.Json;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Caches the JSON of individual rows, for responses that list the same rows in a different order every time. Rows are immutable, so an
/// entry is valid for as long as its row exists, and is collected with it. Thread safe.
/// </summary>
internal sealed class JsonRowCache<T>
    where T : class
{
    /// <summary>The fixed overhead of an entry, in addition to its JSON.</summary>
    private const int EntryBytes = 64;

    private readonly ConditionalWeakTable<T, byte[]> _entries = [];
    private readonly ConditionalWeakTable<T, object?> _firstRows = [];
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

    /// <summary>
    /// Returns whether an earlier call saw a list with the same first row. Rows that were decoded for a single request never recur, and
    /// would only displace other cached responses.
    /// </summary>
    public bool Recurs(IReadOnlyList<T> rows) => rows.Count > 0 && !_firstRows.TryAdd(rows[0], null);

    /// <summary>Writes the rows as an array. The writer must not indent.</summary>
    public void WriteArray(Utf8JsonWriter writer, IReadOnlyList<T> rows)
    {
        writer.WriteStartArray();
        for (int i = 0; i < rows.Count; i++)
            writer.WriteRawValue(_entries.TryGetValue(rows[i], out byte[]? json) ? json : Add(rows[i]), skipInputValidation: true);
        writer.WriteEndArray();
    }

    private byte[] Add(T row)
    {
        var buffer = new PooledBuffer();
        try
        {
            JsonBody.Write(buffer, pretty: false, row, _write);
            byte[] json = buffer.WrittenSpan.ToArray();
            if (_entries.TryAdd(row, json)) _memory.Note(EntryBytes + json.Length);
            return json;
        }
        finally
        {
            buffer.Clear();
        }
    }
}
