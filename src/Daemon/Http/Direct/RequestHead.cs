using System.Buffers;
using System.Text;
using Consul.Fast.Daemon.Config.Runtime;
using Microsoft.Extensions.Primitives;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>Classifies the bytes that a connection has received so far.</summary>
internal enum HeadKind
{
    /// <summary>The request head has not been fully received yet.</summary>
    Incomplete,

    /// <summary>A request that the fast path can serve.</summary>
    Plain,

    /// <summary>Any other request, valid or not. It is handed over to Kestrel.</summary>
    Special,
}

/// <summary>
/// The request line and headers of a fast-path request, parsed in place in the connection's buffer. Strings are created on demand, and
/// reused from the previous request if unchanged. Anything ambiguous is left to Kestrel.
/// </summary>
internal sealed class RequestHead : HeaderLines
{
    /// <summary>Requests with a larger body are left to Kestrel.</summary>
    public static readonly int BodyMax = Math.Min(128 * 1024, MemoryBudget.Process.ReadAheadBytes);

    private const int LengthMax = 16 * 1024;
    private const int LinesMax = 32;

    private static readonly SearchValues<byte> s_target = SearchValues.Create(Printable("#"));

    private static readonly SearchValues<byte> s_name = SearchValues.Create(Printable("\"(),/:;<=>?@[\\]{}"));

    private static readonly SearchValues<byte> s_value = SearchValues.Create([.. Printable(""), (byte)' ', (byte)'\t']);

    private byte[] _buffer = [];
    private Line[] _lines = new Line[4];
    private int _start;
    private int _count;
    private bool _hasHost;
    private long? _contentLength;

    /// <summary>GET, PUT, POST or DELETE.</summary>
    public string Method { get; private set; } = "";

    public string Target { get; private set; } = "";

    /// <summary>The length of the head in bytes, including the terminating empty line.</summary>
    public int Length { get; private set; }

    /// <summary>The length of the body in bytes.</summary>
    public int BodyLength => (int)(_contentLength ?? 0);

    /// <summary>The combined length of the head and the body.</summary>
    public int WholeLength => Length + BodyLength;

    /// <summary>Whether the client wants to keep the connection open.</summary>
    public bool KeepsAlive { get; private set; }

    public override int Count => _count;

    public override long? ContentLength
    {
        get => _contentLength;
        set => throw new NotSupportedException("a request does not change");
    }

    public override StringValues this[string key]
    {
        get
        {
            StringValues found = default;
            for (int i = 0; i < _count; i++)
            {
                if (!IsNamed(i, key)) continue;
                found = found.Count == 0 ? new StringValues(ValueAt(i)) : StringValues.Concat(found, ValueAt(i));
            }

            return found;
        }

        set => throw new NotSupportedException("a request does not change");
    }

    /// <summary>Parses the head that begins at <paramref name="start"/>. The buffer must not change while the head is in use.</summary>
    public HeadKind Read(byte[] buffer, int start, int end)
    {
        ReadOnlySpan<byte> bytes = buffer.AsSpan(start, end - start);
        int length = bytes.IndexOf("\r\n\r\n"u8);
        if (length < 0) return HeadKind.Incomplete;
        if (length > LengthMax) return HeadKind.Special;
        _buffer = buffer;
        _start = start;
        _count = 0;
        _contentLength = null;
        _hasHost = false;
        KeepsAlive = true;
        Length = length + 4;
        ReadOnlySpan<byte> lines = bytes[..(length + 2)];
        int first = lines.IndexOf("\r\n"u8);
        if (!ReadRequestLine(lines[..first])) return HeadKind.Special;
        for (int position = first + 2; position < lines.Length;)
        {
            int lineLength = lines[position..].IndexOf((byte)'\r');
            if (lines[position + lineLength + 1] != '\n') return HeadKind.Special;
            if (!ReadHeader(lines.Slice(position, lineLength), position)) return HeadKind.Special;
            position += lineLength + 2;
        }

        return _hasHost ? HeadKind.Plain : HeadKind.Special;
    }

    protected override KeyValuePair<string, StringValues> At(int index)
    {
        ref Line line = ref _lines[index];
        return new(Encoding.ASCII.GetString(_buffer, _start + line.Start, line.NameLength), ValueAt(index));
    }

    private static byte[] Printable(string except) => [.. Enumerable.Range('!', '~' - '!' + 1)
        .Where(character => !except.Contains((char)character, StringComparison.Ordinal)).Select(static character => (byte)character)];

    private bool ReadRequestLine(ReadOnlySpan<byte> line)
    {
        Method = line.StartsWith("GET /"u8) ? "GET"
            : line.StartsWith("PUT /"u8) ? "PUT"
            : line.StartsWith("POST /"u8) ? "POST"
            : line.StartsWith("DELETE /"u8) ? "DELETE"
            : "";
        if (Method.Length == 0 || !line.EndsWith(" HTTP/1.1"u8)) return false;
        ReadOnlySpan<byte> target = line[(Method.Length + 1)..^9];
        if (target.ContainsAnyExcept(s_target) || target.IndexOf("%00"u8) >= 0) return false;
        if (!Ascii.Equals(target, Target)) Target = Encoding.ASCII.GetString(target);
        return true;
    }

    /// <param name="line">The header line, without the CRLF.</param>
    /// <param name="start">The offset of the line in the head.</param>
    private bool ReadHeader(ReadOnlySpan<byte> line, int start)
    {
        int colon = line.IndexOf((byte)':');
        if (colon <= 0 || _count == LinesMax) return false;
        ReadOnlySpan<byte> name = line[..colon];
        ReadOnlySpan<byte> value = line[(colon + 1)..];
        if (name.ContainsAnyExcept(s_name) || value.ContainsAnyExcept(s_value)) return false;
        int blanks = value.IndexOfAnyExcept((byte)' ', (byte)'\t');
        value = blanks < 0 ? default : value[blanks..].TrimEnd(" \t"u8);
        if (!IsPlain(name, value)) return false;
        if (_count == _lines.Length) Array.Resize(ref _lines, 2 * _count);
        ref Line stored = ref _lines[_count++];
        stored.Start = (ushort)start;
        stored.NameLength = (ushort)colon;
        stored.ValueStart = (ushort)(start + colon + 1 + Math.Max(blanks, 0));
        stored.ValueLength = (ushort)value.Length;
        return true;
    }

    /// <summary>Checks the headers that affect message framing and connection handling.</summary>
    private bool IsPlain(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        switch (name.Length)
        {
            case 4 when Ascii.EqualsIgnoreCase(name, "Host"u8):
                if (_hasHost || value.IsEmpty || value.ContainsAnyExcept(HostHeaderEncoding.Accepted)) return false;
                _hasHost = true;
                return true;
            case 10 when Ascii.EqualsIgnoreCase(name, "Connection"u8):
                KeepsAlive = !Ascii.EqualsIgnoreCase(value, "close"u8);
                return !KeepsAlive || Ascii.EqualsIgnoreCase(value, "keep-alive"u8);
            case 14 when Ascii.EqualsIgnoreCase(name, "Content-Length"u8):
                if (_contentLength is not null || value.Length is 0 or > 6) return false;
                if (value.ContainsAnyExceptInRange((byte)'0', (byte)'9')) return false;
                long length = 0;
                foreach (byte digit in value) length = (length * 10) + (digit - '0');
                _contentLength = length;
                return length <= BodyMax;
            case 6 when Ascii.EqualsIgnoreCase(name, "Expect"u8):
            case 7 when Ascii.EqualsIgnoreCase(name, "Upgrade"u8):
            case 17 when Ascii.EqualsIgnoreCase(name, "Transfer-Encoding"u8):
                return false;
            default:
                return true;
        }
    }

    private bool IsNamed(int index, string name)
    {
        ref Line line = ref _lines[index];
        return line.NameLength == name.Length && Ascii.EqualsIgnoreCase(_buffer.AsSpan(_start + line.Start, line.NameLength), name);
    }

    private string ValueAt(int index)
    {
        ref Line line = ref _lines[index];
        ReadOnlySpan<byte> value = _buffer.AsSpan(_start + line.ValueStart, line.ValueLength);
        if (line.Value is { } known && Ascii.Equals(value, known)) return known;
        return line.Value = Encoding.ASCII.GetString(value);
    }

    private struct Line
    {
        public ushort Start;
        public ushort NameLength;
        public ushort ValueStart;
        public ushort ValueLength;

        /// <summary>The cached value of this header, or of the header at the same position in an earlier request.</summary>
        public string? Value;
    }
}
