using System.Text;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// Builds the key of a row: parts separated by a zero byte, names in lower case. Starts in the caller's stack memory and
/// moves to the heap only for keys that do not fit.
/// </summary>
/// <remarks>
/// A name may contain any character, so its bytes 0 and 1 are written as 1 1 and 1 2. This keeps the order and the prefixes of names.
/// Keys exist only in memory.
/// </remarks>
internal ref struct KeyBuilder(Span<byte> initial)
{
    /// <summary>A stack buffer size that fits nearly every key.</summary>
    public const int StackSize = 256;

    private const byte Escape = 1;

    private Span<byte> _buffer = initial;
    private int _length;

    public readonly ReadOnlySpan<byte> Span => _buffer[.._length];

    public readonly byte[] ToArray() => Span.ToArray();

    /// <summary>Decodes a part that <see cref="AddLower"/> or <see cref="AddExact"/> has written.</summary>
    public static string Decode(ReadOnlySpan<byte> part)
    {
        if (!part.Contains(Escape)) return Encoding.UTF8.GetString(part);
        byte[] text = new byte[part.Length];
        int length = 0;
        for (int i = 0; i < part.Length; i++) text[length++] = part[i] == Escape ? (byte)(part[++i] - 1) : part[i];
        return Encoding.UTF8.GetString(text, 0, length);
    }

    public void AddSeparator() => Add([0]);

    public void Clear() => _length = 0;

    public void Add(scoped ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Reserve(bytes.Length));
        _length += bytes.Length;
    }

    /// <summary>Appends a string in lower case, for case-insensitive keys.</summary>
    public void AddLower(string text)
    {
        Span<byte> target = Reserve(text.Length);
        for (int i = 0; i < text.Length; i++)
        {
            char c = text[i];
            if (c is <= (char)Escape or >= (char)0x80)
            {
                AddExact(text.ToLowerInvariant());
                return;
            }

            target[i] = (byte)(c is >= 'A' and <= 'Z' ? c | 0x20 : c);
        }

        _length += text.Length;
    }

    public void AddExact(string text)
    {
        ReadOnlySpan<char> rest = text;
        for (int at; (at = rest.IndexOfAny('\0', (char)Escape)) >= 0; rest = rest[(at + 1)..])
        {
            AddUtf8(rest[..at]);
            Add([Escape, (byte)(rest[at] + 1)]);
        }

        AddUtf8(rest);
    }

    private void AddUtf8(scoped ReadOnlySpan<char> text)
    {
        Span<byte> target = Reserve(Encoding.UTF8.GetByteCount(text));
        _length += Encoding.UTF8.GetBytes(text, target);
    }

    private Span<byte> Reserve(int count)
    {
        if (_length + count > _buffer.Length)
        {
            byte[] larger = new byte[Math.Max(_buffer.Length * 2, _length + count)];
            Span.CopyTo(larger);
            _buffer = larger;
        }

        return _buffer[_length..];
    }
}
