using System.Buffers;
using System.Text;

namespace Consul.Fast.Net.GoCompat;

/// <summary>
/// Validates the first JSON value in the input and finds its end, reporting errors in Go's wording. Builds no tree; it only determines
/// whether a parser can accept the value.
/// </summary>
/// <param name="finalCommas">Whether to allow trailing commas in objects and arrays, as in HCL.</param>
/// <param name="maxDepth">Maximum nesting depth. Recursive readers should pass a lower value.</param>
public ref struct JsonScanner(ReadOnlySpan<byte> text, bool finalCommas = false, int maxDepth = JsonScanner.MaxDepth)
{
    /// <summary>The same depth limit as Consul's.</summary>
    public const int MaxDepth = 10_000;

    private const string UnexpectedEnd = "unexpected EOF";

    private readonly ReadOnlySpan<byte> _text = text;
    private string? _error;

    /// <summary>The current offset; after a successful scan, just past the value.</summary>
    public int Position { get; private set; }

    /// <summary>True if a string contains invalid UTF-8 or an unpaired surrogate, which readers must treat as U+FFFD.</summary>
    public bool NeedsRepair { get; private set; }

    /// <summary>The number of values scanned, including objects and arrays.</summary>
    public int Values { get; private set; }

    /// <summary>The number of objects and arrays scanned.</summary>
    public int Containers { get; private set; }

    /// <summary>The deepest nesting scanned.</summary>
    public int Depth { get; private set; }

    /// <returns>Null if a complete value was found, otherwise the error.</returns>
    public string? Scan()
    {
        SkipSpace();
        if (Position == _text.Length) return "EOF";
        return Value() ? null : _error;
    }

    /// <summary>Like <see cref="Scan"/>, but rejects trailing data after the value.</summary>
    public string? ScanWhole()
    {
        if (Scan() is { } error) return error.EndsWith("EOF", StringComparison.Ordinal) ? "unexpected end of JSON input" : error;
        SkipSpace();
        if (Position == _text.Length) return null;
        Unexpected(_text[Position], "after top-level value");
        return _error;
    }

    /// <summary>Scans one value, including nested values.</summary>
    private bool Value()
    {
        // One bit per open nesting level, set if the level is an object.
        Span<ulong> objects = stackalloc ulong[(MaxDepth / 64) + 1];
        int depth = 0;
        while (true)
        {
            if (!Next(out byte c)) return false;
            Values++;
            if (c is (byte)'{' or (byte)'[')
            {
                if (++depth > maxDepth) return Unexpected(c, "exceeded max depth");
                Containers++;
                Depth = Math.Max(Depth, depth);
                bool isObject = c == '{';
                if (isObject) objects[depth >> 6] |= 1UL << depth;
                else objects[depth >> 6] &= ~(1UL << depth);
                Position++;
                if (!Next(out c)) return false;
                if (c != (isObject ? '}' : ']'))
                {
                    if (isObject && !Key(c)) return false;
                    continue;
                }

                Position++;
                depth--;
            }
            else if (!Scalar(c))
            {
                return false;
            }

            if (!EndLevels(objects, ref depth)) return false;
            if (depth == 0) return true;
        }
    }

    /// <summary>Advances from the end of a value to the start of the next, closing any objects and arrays in between.</summary>
    private bool EndLevels(scoped ReadOnlySpan<ulong> objects, ref int depth)
    {
        while (depth > 0)
        {
            bool isObject = (objects[depth >> 6] & (1UL << depth)) != 0;
            char end = isObject ? '}' : ']';
            if (!Next(out byte c)) return false;
            if (c == ',')
            {
                Position++;
                if (!Next(out c)) return false;
                if (c != end || !finalCommas) return !isObject || Key(c);
            }

            if (c != end) return Unexpected(c, isObject ? "after object key:value pair" : "after array element");
            Position++;
            depth--;
        }

        return true;
    }

    /// <summary>Scans an object key and its colon.</summary>
    private bool Key(byte c)
    {
        if (c != '"') return Unexpected(c, "looking for beginning of object key string");
        if (!Text() || !Next(out c)) return false;
        return c == ':' ? Advance() : Unexpected(c, "after object key");
    }

    private bool Scalar(byte c)
    {
        switch (c)
        {
            case (byte)'"': return Text();
            case (byte)'t': return Literal("true");
            case (byte)'f': return Literal("false");
            case (byte)'n': return Literal("null");
            case (byte)'-' or (>= (byte)'0' and <= (byte)'9'): return Number();
            default: return Unexpected(c, "looking for beginning of value");
        }
    }

    private bool Text()
    {
        Position++;
        while (Position < _text.Length)
        {
            byte c = _text[Position];
            if (c == '"') return Advance();
            if (c < 0x20) return Unexpected(c, "in string literal");
            if (c == '\\')
            {
                if (!EscapeSequence()) return false;
            }
            else if (c < 0x80)
            {
                Position++;
            }
            else if (Rune.DecodeFromUtf8(_text[Position..], out _, out int length) == OperationStatus.Done)
            {
                Position += length;
            }
            else
            {
                NeedsRepair = true;
                Position++;
            }
        }

        return Fail(UnexpectedEnd);
    }

    private bool EscapeSequence()
    {
        Position++;
        if (Position == _text.Length) return Fail(UnexpectedEnd);
        byte c = _text[Position];
        if (c != 'u') return "\"\\/bfnrt".Contains((char)c) ? Advance() : Unexpected(c, "in string escape code");
        if (!HexEscape(out int first)) return false;
        if (first is < 0xd800 or > 0xdfff) return true;
        ReadOnlySpan<byte> rest = _text[Position..];
        bool pair = first < 0xdc00 && JsonRepair.TryReadEscape(rest, out int second) && second is >= 0xdc00 and <= 0xdfff;
        if (pair) Position += 6;
        else NeedsRepair = true;
        return true;
    }

    private bool HexEscape(out int value)
    {
        value = 0;
        for (int i = 0; i < 4; i++)
        {
            Position++;
            if (Position == _text.Length) return Fail(UnexpectedEnd);
            byte c = _text[Position];
            if (!char.IsAsciiHexDigit((char)c)) return Unexpected(c, "in \\u hexadecimal character escape");
            value = (value << 4) | ((c & 0xf) + ((c >> 6) * 9));
        }

        return Advance();
    }

    private bool Number()
    {
        if (_text[Position] == '-')
        {
            Position++;
            if (!AtDigit("in numeric literal")) return false;
        }

        if (_text[Position] == '0') Position++;
        else SkipDigits();
        if (Position < _text.Length && _text[Position] == '.')
        {
            Position++;
            if (!AtDigit("after decimal point in numeric literal")) return false;
            SkipDigits();
        }

        if (Position < _text.Length && _text[Position] is (byte)'e' or (byte)'E')
        {
            Position++;
            if (Position < _text.Length && _text[Position] is (byte)'+' or (byte)'-') Position++;
            if (!AtDigit("in exponent of numeric literal")) return false;
            SkipDigits();
        }

        return true;
    }

    private bool AtDigit(string where)
    {
        if (Position == _text.Length) return Fail(UnexpectedEnd);
        byte c = _text[Position];
        return char.IsAsciiDigit((char)c) || Unexpected(c, where);
    }

    private void SkipDigits()
    {
        while (Position < _text.Length && char.IsAsciiDigit((char)_text[Position])) Position++;
    }

    private bool Literal(string word)
    {
        for (int i = 1; i < word.Length; i++)
        {
            Position++;
            if (Position == _text.Length) return Fail(UnexpectedEnd);
            if (_text[Position] != word[i]) return Unexpected(_text[Position], $"in literal {word} (expecting '{word[i]}')");
        }

        return Advance();
    }

    /// <summary>Skips whitespace and peeks at the next byte.</summary>
    private bool Next(out byte c)
    {
        SkipSpace();
        c = 0;
        if (Position == _text.Length) return Fail(UnexpectedEnd);
        c = _text[Position];
        return true;
    }

    private void SkipSpace()
    {
        while (Position < _text.Length && _text[Position] is (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n') Position++;
    }

    private bool Advance()
    {
        Position++;
        return true;
    }

    private bool Unexpected(byte c, string where) => Fail($"invalid character {GoText.QuoteRune(c)} {where}");

    private bool Fail(string error)
    {
        _error = error;
        return false;
    }
}
