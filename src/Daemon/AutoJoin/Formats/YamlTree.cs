using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Consul.Fast.Daemon.AutoJoin.Formats;

/// <summary>
/// Reads the block-style YAML of kubeconfig files. It uses only YamlDotNet's event parser, because the deserializer needs reflection.
/// Errors name only the line number, because the file holds credentials.
/// </summary>
internal static class YamlTree
{
    private const int DepthMax = 32;
    private const string Unsupported = "flow mappings, anchors and tags are not supported";

    /// <exception cref="DiscoveryException">The text is invalid, or uses other features of YAML.</exception>
    public static DataNode Parse(string text)
    {
        var parser = new Parser(new StringReader(text));
        var root = new DataNode("");
        try
        {
            parser.Consume<StreamStart>();
            while (parser.TryConsume<DocumentStart>(out _))
            {
                Read(parser, root, depth: 0);
                parser.Consume<DocumentEnd>();
            }

            return root;
        }
        catch (YamlException ex)
        {
            throw Invalid(ex.Start, Describe(ex.Message));
        }
        catch (InvalidOperationException)
        {
            // The parser throws this for some unclosed flow sequences.
            throw Invalid(parser.Current?.End ?? Mark.Empty, "syntax error");
        }
    }

    private static void Read(Parser parser, DataNode node, int depth)
    {
        ParsingEvent start = parser.Consume<ParsingEvent>();
        if (depth > DepthMax) throw Invalid(start.Start, "nested too deeply");
        if (start is not NodeEvent { Anchor.IsEmpty: true, Tag.IsEmpty: true }) throw Invalid(start.Start, Unsupported);
        switch (start)
        {
            case Scalar scalar:
                node.Text = scalar switch
                {
                    { Style: ScalarStyle.Plain, Value: "null" or "~" } => "",
                    { Style: ScalarStyle.Literal or ScalarStyle.Folded } => scalar.Value.Trim(),
                    _ => scalar.Value,
                };
                break;
            case MappingStart mapping:
                if (mapping.Style == MappingStyle.Flow && !parser.Accept<MappingEnd>(out _)) throw Invalid(start.Start, Unsupported);
                while (!parser.TryConsume<MappingEnd>(out _)) Read(parser, node.Add(parser.Consume<Scalar>().Value), depth + 1);
                break;
            default:
                while (!parser.TryConsume<SequenceEnd>(out _)) Read(parser, node.Add(""), depth + 1);
                break;
        }
    }

    /// <summary>Replaces the parser's message, which might quote the file.</summary>
    private static string Describe(string message) =>
        message.Contains("quoted scalar, found unexpected", StringComparison.Ordinal) ? "unbalanced quotes"
        : message.Contains("expected ':'", StringComparison.Ordinal) ? "expected \"key: value\""
        : message.Contains("mapping", StringComparison.Ordinal) ? "unexpected indentation" : "syntax error";

    private static DiscoveryException Invalid(Mark position, string problem) => new($"invalid YAML in line {position.Line}: {problem}");
}
