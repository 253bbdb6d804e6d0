using System.Text;
using System.Text.RegularExpressions;

namespace Consul.Fast.Daemon.AutoJoin.Formats;

/// <summary>
/// Reads the block-style YAML of kubeconfig files. The lines of a multi-line scalar are joined with spaces, and a flow sequence is read as
/// a scalar; no supported setting depends on either. Errors name only the line number, because the file holds credentials.
/// </summary>
internal sealed partial class YamlTree
{
    private const int DepthMax = 32;

    private readonly List<Line> _lines = [];
    private int _next;

    private YamlTree(string text)
    {
        int number = 0;
        foreach (string line in text.Split('\n'))
        {
            number++;
            string content = line.Trim();
            if (content is "" or ['#', ..] || line.TrimEnd() is "---" or "...") continue;
            _lines.Add(new Line(number, line.AsSpan().IndexOfAnyExcept(' '), content));
        }
    }

    private Line? Current => _next < _lines.Count ? _lines[_next] : null;

    /// <exception cref="DiscoveryException">The text is invalid, or uses other features of YAML.</exception>
    public static DataNode Parse(string text)
    {
        var parser = new YamlTree(text);
        var root = new DataNode("");
        if (parser.Current is not null) parser.ReadBlock(root, depth: 0);
        return parser.Current is { } rest ? throw Invalid(rest, "unexpected indentation") : root;
    }

    private void ReadBlock(DataNode node, int depth)
    {
        Line first = Current!;
        if (depth > DepthMax) throw Invalid(first, "nested too deeply");
        while (Current is { } line && line.Indent == first.Indent && line.IsItem == first.IsItem)
        {
            if (line.IsItem) ReadItem(node.Add(""), line, depth);
            else ReadMember(node, line, depth);
        }
    }

    private void ReadItem(DataNode item, Line line, int depth)
    {
        string content = line.Text[1..].TrimStart();
        var inner = new Line(line.Number, line.Indent + line.Text.Length - content.Length, content);
        if (!inner.IsItem && !Member().IsMatch(content))
        {
            ReadValue(item, line, content, depth);
            return;
        }

        // A collection that starts on the line of its dash is indented to its first character.
        _lines[_next] = inner;
        ReadBlock(item, depth + 1);
    }

    private void ReadMember(DataNode mapping, Line line, int depth)
    {
        Match member = Member().Match(line.Text);
        if (!member.Success) throw Invalid(line, "expected \"key: value\"");
        ReadValue(mapping.Add(ReadScalar(line, member.Groups[1].Value.TrimEnd())), line, line.Text[member.Length..], depth);
    }

    /// <param name="text">The rest of the line, after the key or the dash.</param>
    private void ReadValue(DataNode node, Line line, string text, int depth)
    {
        _next++;
        // A sequence may have the same indentation as its key.
        if (text is "" or ['#', ..] && Current is { } next && (next.IsItem || Member().IsMatch(next.Text))
            && (next.Indent > line.Indent || (next.Indent == line.Indent && next.IsItem && !line.IsItem)))
        {
            ReadBlock(node, depth + 1);
            return;
        }

        bool isLiteral = text is ['|' or '>', ..];
        var scalar = new StringBuilder(isLiteral || text is ['#', ..] ? "" : text);
        for (; Current is { } more && more.Indent > line.Indent; _next++)
        {
            if (text is not ['|' or '>' or '"' or '\'', ..] && Member().IsMatch(more.Text)) throw Invalid(more, "unexpected indentation");
            scalar.Append(' ').Append(more.Text);
        }

        node.Text = isLiteral ? scalar.ToString().Trim() : ReadScalar(line, scalar.ToString().Trim());
    }

    private static string ReadScalar(Line line, string text)
    {
        if (text is ['"' or '\'', ..])
        {
            Match quoted = Quoted().Match(text);
            if (!quoted.Success) throw Invalid(line, "unbalanced quotes");
            string value = quoted.Groups[1].Value;
            if (text[0] == '\'') return value[1..^1].Replace("''", "'", StringComparison.Ordinal);
            // Escapes that JSON lacks are left as written.
            return JsonTree.Parse(Encoding.UTF8.GetBytes($"{{\"\":{value}}}"))?.First.Text ?? value[1..^1];
        }

        if (text.IndexOf(" #", StringComparison.Ordinal) is >= 0 and int comment) text = text[..comment].TrimEnd();
        if (text is "null" or "~" or "{}" or "[]") return "";
        return text is ['{' or '&' or '*' or '!', ..] ? throw Invalid(line, "flow mappings, anchors and tags are not supported") : text;
    }

    private static DiscoveryException Invalid(Line line, string problem) => new($"invalid YAML in line {line.Number}: {problem}");

    /// <summary>A quoted or plain key, and the colon after it.</summary>
    [GeneratedRegex("""^("[^"]*"|'[^']*'|[^\s"'\[{#][^#]*?):(?:\s+|$)""")]
    private static partial Regex Member();

    /// <summary>A quoted scalar, optionally followed by a comment.</summary>
    [GeneratedRegex("""^("(?:[^"\\]|\\.)*"|'(?:[^']|'')*')(?:\s+#.*)?$""")]
    private static partial Regex Quoted();

    private sealed record Line(int Number, int Indent, string Text)
    {
        public bool IsItem => Text is "-" or ['-', ' ', ..];
    }
}
