using System.Globalization;
using Consul.Fast.Daemon.Config.Hcl;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Acl.Rules;

/// <summary>
/// Parses ACL rules in HCL. Unlike the config file parser, it preserves duplicates and positions, and reports errors with the messages that
/// tools expect.
/// </summary>
internal sealed class RulesHcl(string text)
{
    // Stored rules must mean the same after an upgrade, and on the Consul servers of a mixed cluster.
    private readonly HclLexer _lexer = new(text, crEndsComment: false);
    private HclToken _token;
    private int _depth;

    /// <exception cref="RulesException">The text is not HCL.</exception>
    public IReadOnlyList<RuleItem> Read()
    {
        Advance();
        var items = new List<RuleItem>();
        while (_token.Kind != HclTokenKind.End) items.Add(ReadItem());
        return items;
    }

    /// <summary>Reads one item. An item at any level may be followed by one comma.</summary>
    private RuleItem ReadItem()
    {
        string position = FormatPosition(_token);
        var keys = new List<string>();
        var written = new List<string>();
        while (_token.Kind is HclTokenKind.Identifier or HclTokenKind.Text)
        {
            keys.Add(_token.Text);
            written.Add(_token.Kind == HclTokenKind.Text ? GoText.Quote(_token.Text) : _token.Text);
            if (keys.Count > RulesText.MaxDepth) throw TooDeep();
            Advance();
        }

        RuleValue value = ReadValueOf(written);
        if (_token.Kind == HclTokenKind.Comma) Advance();
        return new RuleItem(keys, value, position);
    }

    private RuleValue ReadValueOf(List<string> keys)
    {
        switch (_token.Kind)
        {
            case HclTokenKind.LeftBrace when keys.Count > 0: return ReadBlock();
            case HclTokenKind.LeftBrace: throw CreateError("expected: IDENT | STRING got: LBRACE");
            case HclTokenKind.Assign when keys.Count == 0: throw CreateError("no object keys found!");
            case HclTokenKind.Assign when keys.Count > 1: throw CreateError("nested object expected: LBRACE got: ASSIGN");
            case HclTokenKind.Assign:
                Advance();
                return ReadValue();
            case HclTokenKind.End or HclTokenKind.RightBrace when keys.Count > 0:
                throw CreateError($"key '{string.Join(' ', keys)}' expected start of object ('{{') or assignment ('=')");
            default: throw CreateError($"expected: IDENT | STRING | ASSIGN | LBRACE got: {_token.KindName}");
        }
    }

    private RuleValue ReadValue()
    {
        HclToken token = _token;
        string position = FormatPosition(token);
        switch (token.Kind)
        {
            case HclTokenKind.Text:
                Advance();
                return new RuleText(position, token.Text);
            case HclTokenKind.Integer or HclTokenKind.Fraction:
                Advance();
                return new RuleText(position, Convert.ToString(token.Value, CultureInfo.InvariantCulture)!);
            case HclTokenKind.Bool:
                Advance();
                return new RuleFlag(position);
            case HclTokenKind.LeftBrace: return ReadBlock();
            case HclTokenKind.LeftBracket: return ReadList();
            default: throw CreateError($"Unknown token: {position} {token.KindName} {token.Text}".TrimEnd());
        }
    }

    private RuleBlock ReadBlock()
    {
        Enter();
        string position = FormatPosition(_token);
        var items = new List<RuleItem>();
        Advance();
        while (_token.Kind != HclTokenKind.RightBrace)
        {
            // Consul's parser reads EOF twice, and each read advances the column.
            if (_token.Kind == HclTokenKind.End)
                throw RulesException.At(FormatPosition(_token, lookahead: 2), "object expected closing RBRACE got: EOF");
            items.Add(ReadItem());
        }

        Advance();
        _depth--;
        return new RuleBlock(position, items);
    }

    private RuleList ReadList()
    {
        Enter();
        string position = FormatPosition(_token);
        var values = new List<RuleValue>();
        Advance();
        while (_token.Kind != HclTokenKind.RightBracket)
        {
            values.Add(ReadValue());
            if (_token.Kind == HclTokenKind.Comma) Advance();
            else if (_token.Kind != HclTokenKind.RightBracket)
                throw CreateError($"error parsing list, expected comma or list end, got: {_token.KindName}");
        }

        Advance();
        _depth--;
        return new RuleList(position, values);
    }

    private void Enter()
    {
        if (++_depth > RulesText.MaxDepth) throw TooDeep();
    }

    private RulesException TooDeep() => CreateError($"nested more than {RulesText.MaxDepth} levels deep");

    private void Advance()
    {
        try
        {
            _token = _lexer.Next();
        }
        catch (HclException e)
        {
            throw RulesException.At(e.Position, e is HclCharacterException ? "illegal char" : e.Reason);
        }
    }

    private RulesException CreateError(string reason) => RulesException.At(FormatPosition(_token), reason);

    /// <summary>
    /// Formats a token's position. EOF after an identifier is one column further, because scanning the identifier already read past its
    /// end.
    /// </summary>
    private string FormatPosition(HclToken token, int lookahead = 1)
    {
        int column = token.Column + lookahead - 1;
        bool endsInWord = text.Length > 0 && (char.IsLetterOrDigit(text[^1]) || text[^1] is '_' or '-' or '.');
        if (token.Kind == HclTokenKind.End && endsInWord) column++;
        return string.Create(CultureInfo.InvariantCulture, $"{token.Line}:{column}");
    }
}
