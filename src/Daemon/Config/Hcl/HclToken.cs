namespace Consul.Fast.Daemon.Config.Hcl;

internal enum HclTokenKind
{
    End,
    Identifier,
    Text,
    Integer,
    Fraction,
    Bool,
    LeftBrace,
    RightBrace,
    LeftBracket,
    RightBracket,
    Assign,
    Comma,
}

/// <summary>
/// An HCL token. <see cref="Value"/> is the decoded value for strings, numbers and booleans, and the source text otherwise.
/// </summary>
internal readonly record struct HclToken(HclTokenKind Kind, object? Value, int Line, int Column)
{
    public string Text => Value as string ?? "";

    /// <summary>The name of the token kind in error messages.</summary>
    public string KindName => Kind switch
    {
        HclTokenKind.End => "EOF",
        HclTokenKind.Identifier => "IDENT",
        HclTokenKind.Text => "STRING",
        HclTokenKind.Integer => "NUMBER",
        HclTokenKind.Fraction => "FLOAT",
        HclTokenKind.Bool => "BOOL",
        HclTokenKind.LeftBrace => "LBRACE",
        HclTokenKind.RightBrace => "RBRACE",
        HclTokenKind.LeftBracket => "LBRACK",
        HclTokenKind.RightBracket => "RBRACK",
        HclTokenKind.Assign => "ASSIGN",
        _ => "COMMA",
    };
}

/// <summary>An HCL syntax error. The message starts with the position: <c>At 3:7: </c>.</summary>
internal class HclException(int line, int column, string reason) : Exception($"At {line}:{column}: {reason}")
{
    /// <summary>Line and column.</summary>
    public string Position => $"{line}:{column}";

    public string Reason => reason;
}

/// <summary>A syntax error for a character that cannot start a token.</summary>
internal sealed class HclCharacterException(int line, int column, string reason) : HclException(line, column, reason);
