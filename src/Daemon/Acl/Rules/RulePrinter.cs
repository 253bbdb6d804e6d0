using System.Globalization;
using System.Text;

namespace Consul.Fast.Daemon.Acl.Rules;

/// <summary>
/// Formats HCL: one item per line, two-space indentation, aligned equals signs on consecutive lines, and a blank line between all other
/// items. Each comment stays before or after the item it was attached to.
/// </summary>
/// <param name="comments">The comments, in source order.</param>
internal sealed class RulePrinter(IReadOnlyList<RuleComment> comments)
{
    private readonly StringBuilder _output = new();
    private int _nextComment;

    public string Print(IReadOnlyList<PrintedItem> items)
    {
        for (int i = 0; i < items.Count; i++)
        {
            if (i > 0) _output.Append('\n');
            Print(items[i], "", width: 0);
        }

        PrintCommentsUpTo(int.MaxValue, "", isLast: items.Count > 0);
        return _output.ToString().TrimEnd('\n');
    }

    private void Print(PrintedItem item, string indent, int width)
    {
        PrintCommentsUpTo(item.Line, indent, isLast: false);
        _output.Append(indent).Append(item.Name);
        if (item.Items is not { } items)
        {
            _output.Append(' ', Math.Max(0, width - item.Name.Length)).Append(" = ").Append(item.Value);
            PrintCommentBehind(item.Line);
            return;
        }

        _output.Append(items.Count == 0 ? " {}\n" : " {\n");
        if (items.Count == 0) return;
        string inner = indent + "  ";
        for (int i = 0; i < items.Count; i++)
        {
            if (i > 0 && !Follows(items[i - 1], items[i])) _output.Append('\n');
            Print(items[i], inner, WidthAt(items, i));
        }

        PrintCommentsUpTo(item.End, inner, isLast: true);
        _output.Append(indent).Append("}\n");
    }

    /// <summary>Returns whether both items are assignments on consecutive lines.</summary>
    private static bool Follows(PrintedItem first, PrintedItem second) =>
        first.Items is null && second.Items is null && second.Line == first.Line + 1;

    /// <summary>Returns the length of the longest name in the group of consecutive assignments that contains this item.</summary>
    private static int WidthAt(IReadOnlyList<PrintedItem> items, int at)
    {
        int first = at, last = at;
        while (first > 0 && Follows(items[first - 1], items[first])) first--;
        while (last + 1 < items.Count && Follows(items[last], items[last + 1])) last++;
        return items.Skip(first).Take(last - first + 1).Max(static item => item.Name.Length);
    }

    /// <summary>Prints the line's trailing comment, if any, and ends the line.</summary>
    private void PrintCommentBehind(int line)
    {
        if (_nextComment < comments.Count && comments[_nextComment] is { IsBehind: true } comment && comment.Line == line)
        {
            _output.Append(' ').Append(comment.Text);
            _nextComment++;
        }

        _output.Append('\n');
    }

    /// <param name="isLast">True if no item follows that the comments could belong to.</param>
    private void PrintCommentsUpTo(int line, string indent, bool isLast)
    {
        int previous = isLast ? int.MinValue : int.MaxValue;
        for (; _nextComment < comments.Count && IsBefore(comments[_nextComment], line); _nextComment++)
        {
            RuleComment comment = comments[_nextComment];
            if (previous < comment.Line - 1) _output.Append('\n');
            _output.Append(indent).Append(comment.Text).Append('\n');
            previous = comment.Line;
        }
    }

    private static bool IsBefore(RuleComment comment, int line) => comment.Line < line || (comment.Line == line && !comment.IsBehind);
}

/// <param name="IsBehind">True for a trailing comment, which follows other text on its line.</param>
internal readonly record struct RuleComment(int Line, string Text, bool IsBehind);

/// <summary>Finds the comments in HCL source, which the parser skips.</summary>
internal static class RuleComments
{
    /// <param name="ends">The line on which each block ends, keyed by the block's start position.</param>
    public static IReadOnlyList<RuleComment> Extract(string text, out Dictionary<string, int> ends)
    {
        var comments = new List<RuleComment>();
        var open = new Stack<string>();
        ends = [];
        (int line, int lineStart) = (1, 0);
        bool isQuoted = false, isBehind = false;
        for (int i = 0; i < text.Length; i++)
        {
            char c = text[i];
            if (c == '\n')
            {
                (line, lineStart) = (line + 1, i + 1);
                isBehind = false;
            }
            else if (isQuoted)
            {
                if (c == '\\') i++;
                else isQuoted = c != '"';
            }
            else if (EndOfComment(text, i) is var end && end > i)
            {
                string comment = text[i..end].TrimEnd();
                comments.Add(new RuleComment(line, comment, isBehind));
                line += comment.Count(static mark => mark == '\n');
                i = end - 1;
            }
            else
            {
                if (c == '{') open.Push(string.Create(CultureInfo.InvariantCulture, $"{line}:{i - lineStart + 1}"));
                if (c == '}' && open.TryPop(out string? position)) ends[position] = line;
                isQuoted = c == '"';
                isBehind |= !char.IsWhiteSpace(c);
            }
        }

        return comments;
    }

    /// <summary>Returns the offset after the comment that starts at this offset, or the same offset if no comment starts there.</summary>
    private static int EndOfComment(string text, int at)
    {
        ReadOnlySpan<char> rest = text.AsSpan(at);
        if (rest.StartsWith("/*"))
        {
            int closing = rest.IndexOf("*/");
            return closing < 0 ? text.Length : at + closing + 2;
        }

        if (rest[0] != '#' && !rest.StartsWith("//")) return at;
        int newLine = rest.IndexOf('\n');
        return newLine < 0 ? text.Length : at + newLine;
    }
}
