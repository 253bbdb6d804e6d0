using System.Globalization;
using System.Text;

namespace Consul.Fast.Daemon.Filter;

/// <summary>Collects parse errors: explicit errors, or else the tokens expected at the farthest position reached.</summary>
internal sealed class FilterErrors(string text)
{
    private readonly List<string> _errors = [];

    /// <summary>Replaced at almost every position, so it is formatted and sorted only for an error.</summary>
    private readonly List<(string What, bool IsLiteral)> _expected = [];
    private int _farthest;
    private bool _endExpected;

    public bool Any => _errors.Count > 0;

    public void Expect(int position, string what, bool isLiteral = false)
    {
        if (MoveTo(position)) _expected.Add((what, isLiteral));
    }

    public void ExpectEnd(int position)
    {
        if (MoveTo(position)) _endExpected = true;
    }

    /// <summary>Adds an explicit error. Errors are deduplicated and reported in the order found.</summary>
    public void Add(int position, string rule, string what)
    {
        string error = $"{FormatPosition(position)}: rule \"{rule}\": {what}";
        if (!_errors.Contains(error)) _errors.Add(error);
    }

    public override string ToString()
    {
        if (Any) return string.Join('\n', _errors);
        List<string> expected = [.. _expected.Select(Describe).Distinct().Order(StringComparer.Ordinal)];
        if (_endExpected) expected.Add("EOF");
        string list = expected.Count < 2
            ? string.Concat(expected)
            : $"{string.Join(", ", expected.Take(expected.Count - 1))} or {expected[^1]}";
        return $"{FormatPosition(_farthest)}: no match found, expected: {list}";
    }

    private static string Describe((string What, bool IsLiteral) expected) =>
        !expected.IsLiteral ? expected.What : expected.What == "\"" ? "\"\\\"\"" : $"\"{expected.What}\"";

    private bool MoveTo(int position)
    {
        if (position < _farthest) return false;
        if (position > _farthest)
        {
            _farthest = position;
            _expected.Clear();
            _endExpected = false;
        }

        return true;
    }

    /// <summary>
    /// Formats a position as <c>line:column (byte offset)</c>. A line break counts as column 0 of the line that it starts.
    /// </summary>
    private string FormatPosition(int position)
    {
        ReadOnlySpan<char> before = text.AsSpan(0, position);
        bool atBreak = position < text.Length && text[position] == '\n';
        int line = 1 + before.Count('\n') + (atBreak ? 1 : 0);
        int column = 0;
        foreach (Rune _ in before[(before.LastIndexOf('\n') + 1)..].EnumerateRunes()) column++;
        return string.Create(CultureInfo.InvariantCulture, $"{line}:{(atBreak ? 0 : column + 1)} ({Encoding.UTF8.GetByteCount(before)})");
    }
}
