using System.Text;
using System.Xml;

namespace Consul.Fast.Daemon.Json.Trees;

/// <summary>Reads the elements and text of the XML in AWS responses.</summary>
internal static class XmlTree
{
    private static readonly XmlReaderSettings s_settings = new() { DtdProcessing = DtdProcessing.Prohibit, XmlResolver = null };

    /// <summary>Returns the root element, or null if the text is malformed, is truncated, or has a DTD.</summary>
    /// <param name="trimsText">Whether to remove the whitespace around an element's text.</param>
    public static DataNode? Parse(ReadOnlySpan<byte> utf8, bool trimsText = true)
    {
        var open = new Stack<DataNode>([new DataNode("")]);
        var text = new StringBuilder();
        try
        {
            using var reader = XmlReader.Create(new StringReader(Encoding.UTF8.GetString(utf8).TrimStart()), s_settings);
            while (reader.Read())
            {
                if (reader.NodeType == XmlNodeType.Element)
                {
                    DataNode element = open.Peek().Add(reader.Name);
                    if (!reader.IsEmptyElement) open.Push(element);
                    text.Clear();
                }
                else if (reader.NodeType == XmlNodeType.EndElement)
                {
                    open.Pop().Text = trimsText ? text.ToString().Trim() : text.ToString();
                    text.Clear();
                }
                else if (reader.NodeType is not (XmlNodeType.Comment or XmlNodeType.ProcessingInstruction)) text.Append(reader.Value);
            }

            return open.Peek().First;
        }
        catch (XmlException)
        {
            return null;
        }
    }
}
