using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>The status line and headers of a response. They are set individually, then written in one pass.</summary>
internal sealed class ResponseHead : HeaderLines
{
    private static volatile Stamp s_date = new(-1, []);

    private KeyValuePair<string, StringValues>[] _lines = new KeyValuePair<string, StringValues>[8];
    private int _count;

    public int Status { get; set; }

    /// <summary>The reason phrase; null for the status code's default.</summary>
    public string? Reason { get; set; }

    /// <summary>Null for a chunked body.</summary>
    public override long? ContentLength { get; set; }

    public override int Count => _count;

    public override StringValues this[string key]
    {
        get
        {
            int index = Find(key);
            return index < 0 ? default : _lines[index].Value;
        }

        set
        {
            int index = Find(key);
            if (value.Count == 0)
            {
                if (index >= 0) _lines.AsSpan(index + 1, --_count - index).CopyTo(_lines.AsSpan(index));
                return;
            }

            foreach (string? text in value)
            {
                if (text.AsSpan().ContainsAnyInRange('\0', '\x1f'))
                    throw new InvalidOperationException($"header {key} has a control character");
            }

            if (index < 0)
            {
                index = _count++;
                if (index == _lines.Length) Array.Resize(ref _lines, index * 2);
            }

            _lines[index] = new(key, value);
        }
    }

    /// <summary>Resets the head for the next response.</summary>
    public void Reset()
    {
        _count = 0;
        Status = StatusCodes.Status200OK;
        Reason = null;
        ContentLength = null;
    }

    /// <summary>Returns an upper bound on the number of bytes that <see cref="Write"/> needs.</summary>
    public int SizeMax()
    {
        // Covers the status line and the Date, Connection, and Content-Length or Transfer-Encoding headers.
        int size = 256 + (Reason?.Length * 3 ?? 0);
        for (int i = 0; i < _count; i++)
        {
            int perValue = _lines[i].Key.Length + 4;
            foreach (string? value in _lines[i].Value) size += perValue + ((value?.Length ?? 0) * 3);
        }

        return size;
    }

    /// <param name="closes">Whether this is the last response on the connection.</param>
    /// <returns>The number of bytes written.</returns>
    public int Write(Span<byte> output, bool closes)
    {
        int length = WriteStatus(output);
        for (int i = 0; i < _count; i++)
        {
            ref KeyValuePair<string, StringValues> line = ref _lines[i];
            foreach (string? value in line.Value)
            {
                length += Encoding.UTF8.GetBytes(line.Key, output[length..]);
                length += Copy(": "u8, output[length..]);
                length += Encoding.UTF8.GetBytes(value, output[length..]);
                length += Copy("\r\n"u8, output[length..]);
            }
        }

        length += Copy(DateLine(), output[length..]);
        if (closes) length += Copy("Connection: close\r\n"u8, output[length..]);
        if (ContentLength is { } bodyLength)
        {
            length += Copy("Content-Length: "u8, output[length..]);
            bodyLength.TryFormat(output[length..], out int digits, default, CultureInfo.InvariantCulture);
            length += digits;
            return length + Copy("\r\n\r\n"u8, output[length..]);
        }

        return length + Copy("Transfer-Encoding: chunked\r\n\r\n"u8, output[length..]);
    }

    protected override KeyValuePair<string, StringValues> At(int index) => _lines[index];

    private static int Copy(ReadOnlySpan<byte> text, Span<byte> output)
    {
        text.CopyTo(output);
        return text.Length;
    }

    /// <summary>Returns the Date header, which is regenerated once per second.</summary>
    private static byte[] DateLine()
    {
        long second = Environment.TickCount64 / 1000;
        Stamp date = s_date;
        if (date.Second == second) return date.Line;
        byte[] line = Encoding.ASCII.GetBytes($"Date: {DateTime.UtcNow:R}\r\n");
        s_date = new Stamp(second, line);
        return line;
    }

    private int WriteStatus(Span<byte> output)
    {
        if (Status == StatusCodes.Status200OK) return Copy("HTTP/1.1 200 OK\r\n"u8, output);
        string reason = Reason ?? ReasonPhrases.GetReasonPhrase(Status);
        return Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"HTTP/1.1 {Status} {reason}\r\n"), output);
    }

    private int Find(string key)
    {
        for (int i = 0; i < _count; i++)
        {
            string name = _lines[i].Key;
            if (name.Length == key.Length && name.Equals(key, StringComparison.OrdinalIgnoreCase)) return i;
        }

        return -1;
    }

    private sealed record Stamp(long Second, byte[] Line);
}
