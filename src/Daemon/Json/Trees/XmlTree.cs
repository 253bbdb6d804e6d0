using System.Net;
using System.Text;

namespace Consul.Fast.Daemon.Json.Trees;

/// <summary>
/// Reads the XML of AWS responses: elements and text, without attributes or a DTD. <c>System.Xml</c> would enlarge the binary considerably.
/// </summary>
internal static class XmlTree
{
    private const string CharacterData = "<![CDATA[";

    /// <summary>Returns the root element, or null if the text is malformed or truncated.</summary>
    /// <param name="trimsText">Whether to remove the whitespace around an element's text.</param>
    public static DataNode? Parse(ReadOnlySpan<byte> utf8, bool trimsText = true)
    {
        var document = new DataNode("");
        var open = new Stack<DataNode>([document]);
        var text = new StringBuilder();
        ReadOnlySpan<char> rest = Encoding.UTF8.GetString(utf8);
        while (rest.IndexOf('<') is >= 0 and int start)
        {
            text.Append(WebUtility.HtmlDecode(rest[..start].ToString()));
            rest = rest[start..];
            string terminator = rest.StartsWith(CharacterData, StringComparison.Ordinal) ? "]]>"
                : rest.StartsWith("<!--", StringComparison.Ordinal) ? "-->" : ">";
            int end = rest.IndexOf(terminator, StringComparison.Ordinal);
            if (end < 0) return null;
            if (terminator == "]]>") text.Append(rest[CharacterData.Length..end]);
            else if (terminator == ">" && !ReadTag(rest[1..end], open, text, trimsText)) return null;
            rest = rest[(end + terminator.Length)..];
        }

        return open.Count == 1 && document.Items.Count == 1 ? document.First : null;
    }

    /// <param name="tag">The text between the angle brackets.</param>
    /// <param name="text">The text since the previous tag.</param>
    private static bool ReadTag(ReadOnlySpan<char> tag, Stack<DataNode> open, StringBuilder text, bool trimsText)
    {
        if (tag is [] or ['!', ..]) return false;
        if (tag[0] == '/')
        {
            if (open.Count == 1 || !tag[1..].TrimEnd().SequenceEqual(open.Peek().Name)) return false;
            open.Pop().Text = trimsText ? text.ToString().Trim() : text.ToString();
        }
        else if (tag[0] != '?')
        {
            int length = tag.IndexOfAny(" \t\r\n/");
            DataNode element = open.Peek().Add((length < 0 ? tag : tag[..length]).ToString());
            if (tag[^1] != '/') open.Push(element);
        }

        text.Clear();
        return true;
    }
}
