using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Filter;

/// <summary>Matches the terminals of the filter grammar. A failed match is recorded as expected at its position.</summary>
internal sealed class FilterLexer(string text)
{
    private const string SpaceClass = "[ \\t\\r\\n]";
    private const string LetterClass = "[a-zA-Z]";
    private const string WordClass = "[a-zA-Z0-9_]";

    /// <summary>The current position; the parser resets it to backtrack.</summary>
    public int Position { get; set; }

    public FilterErrors Errors { get; } = new(text);

    public bool Literal(string literal)
    {
        if (text.AsSpan(Position).StartsWith(literal, StringComparison.Ordinal))
        {
            Position += literal.Length;
            return true;
        }

        Errors.Expect(Position, literal, isLiteral: true);
        return false;
    }

    /// <summary>Consumes at least one whitespace character.</summary>
    public bool Space()
    {
        int start = Position;
        OptionalSpace();
        return Position > start;
    }

    public void OptionalSpace()
    {
        while (Class(SpaceClass, c => c is ' ' or '\t' or '\r' or '\n'))
        {
        }
    }

    public bool End()
    {
        if (Position == text.Length) return true;
        Errors.ExpectEnd(Position);
        return false;
    }

    /// <summary>Parses a path such as <c>Service.Meta["a-b"]</c>.</summary>
    public IReadOnlyList<string>? Selector()
    {
        int start = Position;
        if (Identifier() is not { } first)
        {
            Position = start;
            return null;
        }

        List<string> parts = [first];
        while (Part() is { } part) parts.Add(part);
        return parts;
    }

    /// <summary>Parses a value: a bare word, a number or a quoted string.</summary>
    public string? Value()
    {
        int start = Position;
        if (Selector() is { } selector) return string.Join('.', selector);
        Position = start;
        if (Number() is { } number) return number;
        Position = start;
        return Quoted();
    }

    private string? Part()
    {
        int start = Position;
        if (Literal("."))
        {
            int name = Position;
            if (Identifier() is { } identifier) return identifier;
            if (Digits()) return text[name..Position];
        }

        Position = start;
        if (Index() is { } index) return index;
        Position = start;
        return null;
    }

    private string? Identifier()
    {
        int start = Position;
        if (!Class(LetterClass, char.IsAsciiLetter)) return null;
        while (Class(WordClass, c => char.IsAsciiLetterOrDigit(c) || c == '_'))
        {
        }

        return text[start..Position];
    }

    private string? Index()
    {
        if (!Literal("[")) return null;
        OptionalSpace();
        int mark = Position;
        if (Quoted() is not { } key)
        {
            Errors.Add(mark, "index", "Invalid index");
            return null;
        }

        OptionalSpace();
        mark = Position;
        if (Literal("]")) return key;
        Errors.Add(mark, "index", "Unclosed index expression");
        return null;
    }

    private string? Number()
    {
        int start = Position;
        _ = Literal("-");
        if (!Literal("0"))
        {
            if (!Class("[1-9]", c => c is >= '1' and <= '9')) return null;
            Digits();
        }

        int whole = Position;
        if (!Literal(".") || !Digits()) Position = whole;
        if (AtNumberEnd()) return text[start..Position];
        Errors.Add(Position, "number", "Invalid number literal");
        return null;
    }

    private bool Digits()
    {
        int start = Position;
        while (Class("[0-9]", char.IsAsciiDigit))
        {
        }

        return Position > start;
    }

    private bool AtNumberEnd()
    {
        int mark = Position;
        bool ends = Space() || End() || Literal(")");
        Position = mark;
        return ends;
    }

    /// <summary>
    /// Parses a raw string in backquotes, or a double-quoted string with Go's escapes. Neither can contain its own quote character.
    /// </summary>
    private string? Quoted()
    {
        int start = Position;
        char quote = Literal("`") ? '`' : Literal("\"") ? '"' : '\0';
        if (quote == '\0') return null;
        int end = text.IndexOf(quote, Position);
        if (end < 0)
        {
            Errors.Add(text.Length, "string", "Unterminated string literal");
            return null;
        }

        string content = text[Position..end];
        Position = end + 1;
        if (quote == '`') return content;
        if (GoUnquote.TryUnquote(content, out string unquoted)) return unquoted;
        Errors.Add(start, "string", "invalid syntax");
        return content;
    }

    private bool Class(string name, Func<char, bool> contains)
    {
        if (Position < text.Length && contains(text[Position]))
        {
            Position++;
            return true;
        }

        Errors.Expect(Position, name);
        return false;
    }
}
