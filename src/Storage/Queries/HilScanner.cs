using System.Globalization;
using System.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.Queries;

internal enum HilTokenKind
{
    /// <summary>Text outside of <c>${…}</c>.</summary>
    Literal,

    /// <summary>A quoted string inside <c>${…}</c>.</summary>
    Quoted,
    Integer,
    Float,
    Name,
    Begin,
    OpenQuote,
    CloseQuote,

    /// <summary>An operator or bracket.</summary>
    Sign,
    Invalid,
    End,
}

/// <summary>A source position, for error messages.</summary>
internal readonly record struct HilPosition(int Line, int Column)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Line}:{Column}");
}

internal readonly record struct HilToken(HilTokenKind Kind, string Text, HilPosition At)
{
    public bool Is(string sign) => Kind == HilTokenKind.Sign && Text == sign;

    public override string ToString() => Kind switch
    {
        HilTokenKind.End => "end of string",
        HilTokenKind.Invalid => $"invalid sequence {GoText.Quote(Text)}",
        HilTokenKind.Integer => $"integer {Text}",
        HilTokenKind.Float => $"float {Text}",
        HilTokenKind.Quoted => $"string {GoText.Quote(Text)}",
        HilTokenKind.Literal => $"literal {GoText.Quote(Text)}",
        HilTokenKind.OpenQuote => "opening quote",
        HilTokenKind.CloseQuote => "closing quote",
        HilTokenKind.Sign when Text is "&&" or "||" or "!=" or ">=" or "<=" => Text,
        _ => GoText.Quote(Text),
    };
}

/// <summary>Tokenizes a HIL template such as <c>web-${match(1)}</c>.</summary>
internal sealed class HilScanner(string text)
{
    private static readonly string[] s_signs =
        ["!=", "<=", ">=", "==", "&&", "||", "(", ")", "[", "]", ",", ".", "+", "-", "*", "/", "%", "?", ":", "}", "!", "<", ">"];

    private readonly List<HilToken> _tokens = [];
    private int _position;
    private int _line = 1;
    private int _column = 1;

    /// <summary>The number of unclosed <c>${</c> sequences.</summary>
    private int _depth;

    private ReadOnlySpan<char> Rest => text.AsSpan(_position);

    private HilPosition At => new(_line, _column);

    /// <summary>Returns all tokens, followed by an end token.</summary>
    public IReadOnlyList<HilToken> Scan()
    {
        while (ScanText() && ScanExpression())
        {
            // Literal text and expressions alternate.
        }

        _tokens.Add(new HilToken(HilTokenKind.End, "", At));
        return _tokens;
    }

    /// <returns>False at the end of the input.</returns>
    private bool ScanText()
    {
        HilPosition at = At;
        int start = _position;
        bool isQuoted = _depth > 0;
        while (_position < text.Length && !Rest.StartsWith("${") && !(isQuoted && text[_position] == '"'))
        {
            bool isPair = Rest.StartsWith("$$") || (isQuoted && (Rest.StartsWith("\\\"") || Rest.StartsWith("\\\\")));
            Advance(isPair ? 2 : 1);
        }

        if (isQuoted && _position == text.Length)
        {
            _tokens.Add(new HilToken(HilTokenKind.Invalid, text[start..], at));
            return false;
        }

        if (_position > start) _tokens.Add(new HilToken(isQuoted ? HilTokenKind.Quoted : HilTokenKind.Literal, text[start.._position], at));
        if (_position == text.Length) return false;
        if (text[_position] == '"') return Take(HilTokenKind.CloseQuote, 1);
        _depth++;
        return Take(HilTokenKind.Begin, 2);
    }

    /// <returns>False at the end of the input or on an invalid token.</returns>
    private bool ScanExpression()
    {
        while (true)
        {
            while (_position < text.Length && text[_position] is ' ' or '\t' or '\r' or '\n') Advance(1);
            if (_position == text.Length) return false;
            char next = text[_position];
            if (next == '"') return Take(HilTokenKind.OpenQuote, 1);
            if (char.IsAsciiDigit(next))
            {
                ScanNumber();
            }
            else if (next == '_' || Rune.IsLetter(RuneAt(_position)))
            {
                Take(HilTokenKind.Name, NameLength());
            }
            else if (Array.Find(s_signs, sign => Rest.StartsWith(sign)) is { } sign)
            {
                Take(HilTokenKind.Sign, sign.Length);
                if (sign != "}") continue;
                _depth = Math.Max(0, _depth - 1);
                return true;
            }
            else
            {
                Take(HilTokenKind.Invalid, RuneAt(_position).Utf16SequenceLength);
                return false;
            }
        }
    }

    /// <summary>Scans digits with at most one decimal point; a trailing point is not part of the number.</summary>
    private void ScanNumber()
    {
        int length = 0;
        int point = -1;
        while (length < Rest.Length && (char.IsAsciiDigit(Rest[length]) || (Rest[length] == '.' && point < 0)))
        {
            if (Rest[length] == '.') point = length;
            length++;
        }

        // At the very end of the input, a trailing point stays in the token, which is an error there.
        if (point == length - 1 && length < Rest.Length) (length, point) = (length - 1, -1);
        Take(point < 0 ? HilTokenKind.Integer : HilTokenKind.Float, length);
    }

    /// <summary>Returns the length of an identifier, which may contain dots, and asterisks that stand alone between two dots.</summary>
    private int NameLength()
    {
        int length = 0;
        while (length < Rest.Length)
        {
            Rune rune = RuneAt(_position + length);
            if (rune.Value is not ('_' or '-' or '.' or '*') && !IsWord(rune)) break;
            if (rune.Value == '*' && Rest[length - 1] != '.') break;
            if (length > 0 && Rest[length - 1] == '*' && rune.Value != '.')
            {
                length -= Rest[length - 2] == '.' ? 2 : 1;
                break;
            }

            length += rune.Utf16SequenceLength;
        }

        return length;
    }

    private static bool IsWord(Rune rune) => Rune.IsLetter(rune) || Rune.IsNumber(rune) || Rune.GetUnicodeCategory(rune) is
        UnicodeCategory.NonSpacingMark or UnicodeCategory.SpacingCombiningMark or UnicodeCategory.EnclosingMark;

    private Rune RuneAt(int position) => Rune.TryGetRuneAt(text, position, out Rune rune) ? rune : Rune.ReplacementChar;

    private bool Take(HilTokenKind kind, int length)
    {
        _tokens.Add(new HilToken(kind, text.Substring(_position, length), At));
        Advance(length);
        return true;
    }

    private void Advance(int length)
    {
        for (int end = _position + length; _position < end; _position++)
        {
            if (text[_position] == '\n') (_line, _column) = (_line + 1, 1);
            else if (!char.IsLowSurrogate(text[_position])) _column++;
        }
    }
}
