using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// Encodes one entry or a short list, the response to most KV reads, directly into the connection's buffer with a precomputed length. The
/// output is identical to that of <see cref="RecordJson"/>.
/// </summary>
internal static class KvEntryJson
{
    private const int MaxDirectValue = 256 * 1024;
    private const int ShortEntryBytes = 2048;

    // Characters that need no JSON escaping in keys and session IDs.
    private static readonly SearchValues<byte> Plain = SearchValues.Create(
        [.. Enumerable.Range(0x20, 0x5f).Select(static c => (byte)c).Except("\"\\<>&"u8.ToArray())]);

    /// <summary>Returns true if the entry can be written directly: it has no TTL and needs no escaping.</summary>
    public static bool IsDirect(KvRow entry) =>
        entry.Expiry is null && entry.Value.Length <= MaxDirectValue && !entry.Key.ContainsAnyExcept(Plain);

    public static int Length(KvRow entry)
    {
        int value = entry.Value is { Length: > 0 } bytes ? Base64.GetMaxEncodedToUtf8Length(bytes.Length) + 2 : "null".Length;
        int session = entry.Session.Length == 0 ? 0 : ",\"Session\":\"\""u8.Length + Encoding.UTF8.GetByteCount(entry.Session);
        return "[{\"LockIndex\":,\"Key\":\"\",\"Flags\":,\"Value\":,\"CreateIndex\":,\"ModifyIndex\":}]"u8.Length
            + Digits(entry.LockIndex) + entry.Key.Length + Digits(entry.Flags) + value + session
            + Digits(entry.CreateIndex) + Digits(entry.ModifyIndex);
    }

    /// <summary>Computes the length of a list that is not empty. Returns false if an entry cannot be written directly.</summary>
    public static bool TryMeasure(IReadOnlyList<KvRow> entries, out int length)
    {
        // The length of an entry includes two brackets. In a list, one separator precedes each entry and one bracket ends the list.
        length = 1;
        for (int i = 0; i < entries.Count; i++)
        {
            if (!IsDirect(entries[i])) return false;
            length += Length(entries[i]) - 1;
        }

        return true;
    }

    /// <summary>Encodes the entry as a list, into a span of exactly <see cref="Length"/> bytes.</summary>
    public static void Write(KvRow entry, Span<byte> output)
    {
        var writer = new Cursor(output);
        writer.Append("["u8);
        WriteObject(ref writer, entry);
        writer.EndList();
    }

    /// <summary>Encodes the entries into a span of exactly the length that <see cref="TryMeasure"/> returned.</summary>
    public static void Write(IReadOnlyList<KvRow> entries, Span<byte> output)
    {
        var writer = new Cursor(output);
        for (int i = 0; i < entries.Count; i++)
        {
            writer.Append(i == 0 ? "["u8 : ","u8);
            WriteObject(ref writer, entries[i]);
        }

        writer.EndList();
    }

    /// <summary>Writes a list of any length and content. Its short entries are encoded directly, unless the output is indented.</summary>
    public static void WriteList(Utf8JsonWriter writer, IReadOnlyList<KvRow> entries)
    {
        Span<byte> scratch = stackalloc byte[ShortEntryBytes];
        writer.WriteStartArray();
        for (int i = 0; i < entries.Count; i++)
        {
            KvRow entry = entries[i];
            if (!writer.Options.Indented && IsDirect(entry) && Length(entry) is <= ShortEntryBytes and int length)
            {
                Write(entry, scratch[..length]);
                // Without the brackets around the entry.
                writer.WriteRawValue(scratch[1..(length - 1)], skipInputValidation: true);
            }
            else
            {
                RecordJson.Write(writer, entry);
            }
        }

        writer.WriteEndArray();
    }

    private static void WriteObject(ref Cursor writer, KvRow entry)
    {
        writer.Append("{\"LockIndex\":"u8);
        writer.Append(entry.LockIndex);
        writer.Append(",\"Key\":\""u8);
        writer.Append(entry.Key);
        writer.Append("\",\"Flags\":"u8);
        writer.Append(entry.Flags);
        writer.Append(",\"Value\":"u8);
        if (entry.Value is { Length: > 0 } value) writer.AppendBase64(value);
        else writer.Append("null"u8);
        if (entry.Session.Length > 0)
        {
            writer.Append(",\"Session\":\""u8);
            writer.Append(entry.Session);
            writer.Append("\""u8);
        }

        writer.Append(",\"CreateIndex\":"u8);
        writer.Append(entry.CreateIndex);
        writer.Append(",\"ModifyIndex\":"u8);
        writer.Append(entry.ModifyIndex);
        writer.Append("}"u8);
    }

    private static int Digits(ulong value)
    {
        int digits = 1;
        for (; value >= 10; value /= 10) digits++;
        return digits;
    }

    private ref struct Cursor(Span<byte> output)
    {
        private Span<byte> _rest = output;

        public void EndList()
        {
            Append("]"u8);
            if (!_rest.IsEmpty) throw new InvalidOperationException("the length of an entry was computed wrongly");
        }

        public void Append(ReadOnlySpan<byte> bytes)
        {
            bytes.CopyTo(_rest);
            _rest = _rest[bytes.Length..];
        }

        public void Append(ulong number)
        {
            Utf8Formatter.TryFormat(number, _rest, out int written);
            _rest = _rest[written..];
        }

        public void Append(string text) => _rest = _rest[Encoding.UTF8.GetBytes(text, _rest)..];

        public void AppendBase64(ReadOnlySpan<byte> value)
        {
            _rest[0] = (byte)'"';
            Base64.EncodeToUtf8(value, _rest[1..], out _, out int written);
            _rest[written + 1] = (byte)'"';
            _rest = _rest[(written + 2)..];
        }
    }
}
