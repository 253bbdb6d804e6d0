using Consul.Fast.Daemon.Json.Trees;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Consul.Fast.Daemon.AutoJoin;

/// <summary>
/// Builds a <see cref="DataNode"/> from the events of YamlDotNet's parser. The library's deserializer needs reflection, and its
/// representation model rejects duplicate keys and has no depth limit. Errors name only the line, because the file holds credentials.
/// </summary>
internal sealed class YamlTree
{
    private const int DepthMax = 64;

    /// <summary>Nested aliases grow exponentially when they are expanded.</summary>
    private const int AliasedNodesMax = 1_000_000;

    private readonly Parser _parser;
    private readonly Dictionary<AnchorName, DataNode> _anchors = [];
    private int _aliasedNodes;

    private YamlTree(string text) => _parser = new Parser(new StringReader(text));

    /// <summary>Merges all documents of the text; the first document that has a key takes precedence.</summary>
    /// <exception cref="DiscoveryException">The text is invalid.</exception>
    public static DataNode Parse(string text) => new YamlTree(text).ReadDocuments();

    private DataNode ReadDocuments()
    {
        var root = new DataNode("") { Kind = DataKind.Map };
        try
        {
            _parser.Consume<StreamStart>();
            while (_parser.TryConsume<DocumentStart>(out _))
            {
                root.Merge(Read(new DataNode(""), depth: 0));
                _parser.Consume<DocumentEnd>();
            }

            return root;
        }
        catch (YamlException ex)
        {
            throw Invalid(ex.Start, Describe(ex.Message));
        }
        catch (Exception ex) when (ex is InvalidOperationException or ArgumentException or OverflowException)
        {
            // The parser throws these for some unclosed flow sequences, invalid tags and invalid escapes.
            throw Invalid(_parser.Current?.End ?? Mark.Empty, "syntax error");
        }
    }

    private DataNode Read(DataNode node, int depth)
    {
        ParsingEvent start = _parser.Consume<ParsingEvent>();
        if (depth > DepthMax) throw Invalid(start.Start, "nested too deeply");
        switch (start)
        {
            case AnchorAlias alias:
                node.Assign(_anchors.GetValueOrDefault(alias.Value) ?? throw Invalid(start.Start, "the alias has no anchor"));
                CheckExpansion(node, depth, start.Start);
                break;
            case Scalar { Style: ScalarStyle.Plain } plain when plain.Tag != "tag:yaml.org,2002:str":
                (node.Kind, node.Text) = (DataKind.Plain, plain.Value is "null" or "Null" or "NULL" or "~" ? "" : plain.Value);
                break;
            case Scalar scalar:
                node.Text = scalar.Style is ScalarStyle.Literal or ScalarStyle.Folded ? scalar.Value.Trim() : scalar.Value;
                break;
            case MappingStart:
                ReadMembers(node, depth + 1);
                break;
            default:
                node.Kind = DataKind.List;
                while (!_parser.TryConsume<SequenceEnd>(out _)) Read(node.Add(""), depth + 1);
                break;
        }

        if (start is NodeEvent { Anchor.IsEmpty: false } anchored) _anchors[anchored.Anchor] = node;
        return node;
    }

    /// <summary>As in kubectl, the last of duplicate keys takes precedence.</summary>
    private void ReadMembers(DataNode map, int depth)
    {
        map.Kind = DataKind.Map;
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            DataNode key = Read(new DataNode(""), depth);
            if (key is { Kind: DataKind.Plain, Text: "<<" })
            {
                DataNode merged = Read(new DataNode(""), depth);
                foreach (DataNode source in merged.Kind == DataKind.List ? merged.Items : [merged]) map.Merge(source);
            }
            else
            {
                Read(map.Replace(key.Text), depth);
            }
        }
    }

    private void CheckExpansion(DataNode node, int depth, Mark position)
    {
        if (depth > DepthMax || ++_aliasedNodes > AliasedNodesMax) throw Invalid(position, "the aliases expand to too much data");
        foreach (DataNode child in node.Items) CheckExpansion(child, depth + 1, position);
    }

    /// <summary>Replaces the parser's message, which might quote the file.</summary>
    private static string Describe(string message) =>
        message.Contains("quoted scalar, found unexpected", StringComparison.Ordinal) ? "unbalanced quotes"
        : message.Contains("expected ':'", StringComparison.Ordinal) ? "expected \"key: value\""
        : message.Contains("flow", StringComparison.Ordinal) ? "syntax error in braces or brackets"
        : message.Contains("mapping", StringComparison.Ordinal) ? "unexpected indentation" : "syntax error";

    private static DiscoveryException Invalid(Mark position, string problem) => new($"invalid YAML in line {position.Line}: {problem}");
}
