using System.Globalization;
using System.Text;

namespace Consul.Fast.Storage.Queries;

/// <summary>Parses templates written in HIL, the HashiCorp Interpolation Language.</summary>
internal sealed class HilParser
{
    /// <summary>Maximum nesting depth of brackets, operators and quotes; far beyond any real template.</summary>
    private const int MaxDepth = 500;
    private const int MaxOperations = 1000;

    /// <summary>Binary operators, from lowest to highest precedence.</summary>
    private static readonly string[][] s_levels = [["||"], ["&&"], ["==", "!="], [">", ">=", "<", "<="], ["+", "-"], ["*", "/", "%"]];

    private readonly IReadOnlyList<HilToken> _tokens;
    private int _next;
    private int _depth;
    private int _operations;

    private HilParser(IReadOnlyList<HilToken> tokens) => _tokens = tokens;

    private HilToken Next => _tokens[_next];

    /// <exception cref="HilException">The template is malformed; the message includes the position.</exception>
    public static HilNode Parse(string text) => new HilParser(new HilScanner(text).Scan()).Text(HilTokenKind.Literal, HilTokenKind.End);

    private HilNode Text(HilTokenKind literal, HilTokenKind end)
    {
        HilPosition at = Next.At;
        var parts = new List<HilNode>();
        while (true)
        {
            HilToken token = Take();
            if (token.Kind == end) break;
            if (token.Kind == literal) parts.Add(new HilValue(Unescape(token, backslashes: literal == HilTokenKind.Quoted), token.At));
            else if (token.Kind == HilTokenKind.Begin) parts.Add(Closed("}"));
            else throw Expected("\"${\"", token);
        }

        return parts switch
        {
            [] => new HilValue("", at),
            [HilValue { Value: string } only] => only,
            _ => new HilText(parts, at),
        };
    }

    private static string Unescape(HilToken token, bool backslashes)
    {
        var text = new StringBuilder();
        for (int i = 0; i < token.Text.Length; i++)
        {
            char c = token.Text[i];
            char? next = i + 1 < token.Text.Length ? token.Text[i + 1] : null;
            if (c == '$' && next == '$')
            {
                i++;
            }
            else if (c == '\\' && backslashes)
            {
                c = next switch
                {
                    '\\' or '"' => next.Value,
                    'n' => '\n',
                    null => throw CreateError(Locate(token, i), "unfinished backslash escape sequence"),
                    _ => throw CreateError(Locate(token, i), "invalid backslash escape sequence"),
                };
                i++;
            }

            text.Append(c);
        }

        return text.ToString();
    }

    private static HilPosition Locate(HilToken token, int offset) =>
        token.At with { Column = token.At.Column + token.Text[..offset].EnumerateRunes().Count() };

    /// <summary>Parses an expression and its closing bracket.</summary>
    private HilNode Closed(string bracket)
    {
        HilNode expression = Expression();
        Require(bracket, $"\"{bracket}\"");
        return expression;
    }

    private HilNode Expression()
    {
        if (++_depth > MaxDepth) throw CreateError(Next.At, "nested too deeply");
        HilPosition at = Next.At;
        HilNode expression = Operation(0);
        if (Next.Is("?"))
        {
            Take();
            HilNode then = Expression();
            Require(":", ":");
            expression = new HilChoice(expression, then, Expression(), at);
        }

        _depth--;
        return expression;
    }

    /// <summary>Parses binary operations at the given precedence level or higher.</summary>
    private HilNode Operation(int level)
    {
        HilPosition at = Next.At;
        HilNode left = Term();
        while (GetLevel(Next) is var found && found >= level)
        {
            if (++_operations > MaxOperations) throw CreateError(Next.At, "too many operations");
            string sign = Take().Text;
            left = new HilOperation(sign, left, Operation(found + 1), at);
        }

        return left;
    }

    private static int GetLevel(HilToken token) =>
        token.Kind == HilTokenKind.Sign ? Array.FindIndex(s_levels, level => level.Contains(token.Text)) : -1;

    private HilNode Term()
    {
        HilToken token = Take();
        switch (token.Kind)
        {
            case HilTokenKind.OpenQuote:
                return Nested(() => Text(HilTokenKind.Quoted, HilTokenKind.CloseQuote));
            case HilTokenKind.Integer:
                if (!long.TryParse(token.Text, NumberStyles.None, CultureInfo.InvariantCulture, out long integer))
                    throw CreateError(token.At, $"invalid integer: strconv.Atoi: parsing \"{token.Text}\": value out of range");
                return new HilValue(integer, token.At);
            case HilTokenKind.Float:
                double number = double.Parse(token.Text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture);
                if (!double.IsFinite(number))
                    throw CreateError(token.At, $"invalid float: strconv.ParseFloat: parsing \"{token.Text}\": value out of range");
                return new HilValue(number, token.At);
            case HilTokenKind.Name when token.Text is "true" or "false":
                return new HilValue(token.Text == "true", token.At);
            case HilTokenKind.Name:
                return Named(token);
            case HilTokenKind.Sign when token.Text == "(":
                return Closed(")");
            case HilTokenKind.Sign when token.Text == "-":
                return new HilOperation("-", new HilValue(0L, token.At), Nested(Term), token.At);
            case HilTokenKind.Sign when token.Text == "!":
                return new HilOperation("==", new HilValue(false, token.At), Nested(Term), token.At);
            default:
                throw Expected("expression", token);
        }
    }

    private HilNode Named(HilToken name)
    {
        if (Next.Is("["))
        {
            HilPosition at = Take().At;
            return new HilIndex(new HilVariable(name.Text, name.At), Closed("]"), at);
        }

        if (!Next.Is("(")) return new HilVariable(name.Text, name.At);
        Take();
        var arguments = new List<HilNode>();
        while (!Next.Is(")"))
        {
            arguments.Add(Expression());
            if (!Next.Is(",")) break;
            Take();
        }

        Require(")", "\")\"");
        return new HilCall(name.Text, arguments, name.At);
    }

    private HilNode Nested(Func<HilNode> read)
    {
        if (++_depth > MaxDepth) throw CreateError(Next.At, "nested too deeply");
        HilNode node = read();
        _depth--;
        return node;
    }

    /// <summary>Consumes and returns the next token; the end token is never consumed.</summary>
    private HilToken Take() => _next < _tokens.Count - 1 ? _tokens[_next++] : _tokens[_next];

    private void Require(string sign, string name)
    {
        HilToken token = Take();
        if (!token.Is(sign)) throw Expected(name, token);
    }

    private static HilException Expected(string wanted, HilToken found) => CreateError(found.At, $"expected {wanted} but found {found}");

    private static HilException CreateError(HilPosition at, string message) => new($"parse error at {at}: {message}");
}

/// <summary>A template cannot be parsed or evaluated.</summary>
internal sealed class HilException(string message) : Exception(message)
{
    /// <summary>The template may be valid, but exceeds one of the <see cref="TemplateLimits"/>.</summary>
    public bool ExceedsLimit { get; init; }
}
