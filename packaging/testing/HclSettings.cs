using System.Text;

namespace Consul.Fast.Testing;

/// <summary>Reads the scalar settings of an HCL or JSON text. It reports no errors, because the agent validates the same text.</summary>
internal sealed class HclSettings
{
    private readonly Dictionary<string, string> _values = [];
    private readonly string _text;
    private int _position;

    public HclSettings(string text)
    {
        _text = text;
        ReadBody([]);
    }

    /// <summary>Returns the last value that is not empty for a path such as <c>acl.tokens.master</c>, or null.</summary>
    public string? Find(string path) => _values.GetValueOrDefault(path);

    /// <summary>Reads to the end of a block or a list. A key is followed by any labels, and then by a block or an assignment.</summary>
    private void ReadBody(string[] parents)
    {
        List<string> keys = [];
        bool isAssigned = false;
        while (ReadSymbol() is { } next and not ('}' or ']'))
        {
            if (next is '=' or ':')
            {
                isAssigned = true;
                continue;
            }

            if (next is '{' or '[')
            {
                ReadBody([.. parents, .. keys]);
            }
            else if (next != ',' && ReadWord(next) is var word)
            {
                if (!isAssigned)
                {
                    keys.Add(word);
                    continue;
                }

                if (word.Length > 0) _values[string.Join('.', parents.Concat(keys))] = word;
            }

            keys.Clear();
            isAssigned = false;
        }
    }

    /// <summary>Skips whitespace and comments, and reads one character. Returns null at the end.</summary>
    private char? ReadSymbol()
    {
        while (_position < _text.Length)
        {
            ReadOnlySpan<char> rest = _text.AsSpan(_position);
            if (rest is ['#', ..] or ['/', '/', ..]) ReadThrough("\n");
            else if (rest is ['/', '*', ..]) ReadThrough("*/");
            else if (char.IsWhiteSpace(rest[0])) _position++;
            else return _text[_position++];
        }

        return null;
    }

    /// <summary>Reads the rest of a string, a heredoc, a number or an identifier.</summary>
    private string ReadWord(char first)
    {
        if (first == '<') return ReadHeredoc(ReadThrough("\n").Trim().TrimStart('<', '-'));
        var word = new StringBuilder(first == '"' ? "" : first.ToString());
        for (; _position < _text.Length && (first == '"' ? _text[_position] != '"' : IsWordCharacter(_text[_position])); _position++)
        {
            if (_text[_position] == '\\' && _position + 1 < _text.Length) _position++;
            word.Append(_text[_position]);
        }

        if (first == '"') _position++;
        return word.ToString();

        static bool IsWordCharacter(char letter) => char.IsLetterOrDigit(letter) || letter is '_' or '-' or '.';
    }

    private string ReadHeredoc(string marker)
    {
        var lines = new StringBuilder();
        while (_position < _text.Length && ReadThrough("\n") is var line && line.Trim() != marker) lines.Append(line);
        return lines.ToString();
    }

    private string ReadThrough(string end)
    {
        int start = _position, found = _text.IndexOf(end, start, StringComparison.Ordinal);
        _position = found < 0 ? _text.Length : found + end.Length;
        return _text[start.._position];
    }
}
