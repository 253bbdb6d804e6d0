using System.Text;
using System.Text.Json;

namespace Consul.Fast.Daemon.AutoJoin.Formats;

/// <summary>Reads and writes JSON objects.</summary>
internal static class JsonTree
{
    /// <summary>Returns null unless the text is a JSON object. The parser's error is dropped, because it quotes the text.</summary>
    public static DataNode? Parse(ReadOnlySpan<byte> utf8)
    {
        var reader = new Utf8JsonReader(utf8);
        var root = new DataNode("");
        try
        {
            if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject) return null;
            ReadValue(ref reader, root);
            return reader.Read() ? null : root;
        }
        catch (Exception ex) when (ex is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>The reader limits the depth of the recursion.</summary>
    private static void ReadValue(ref Utf8JsonReader reader, DataNode node)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
                {
                    DataNode member = node.Add(reader.GetString()!);
                    reader.Read();
                    ReadValue(ref reader, member);
                }

                break;
            case JsonTokenType.StartArray:
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray) ReadValue(ref reader, node.Add(""));
                break;
            case JsonTokenType.String:
                node.Text = reader.GetString()!;
                break;
            case JsonTokenType.Number or JsonTokenType.True or JsonTokenType.False:
                node.Text = Encoding.UTF8.GetString(reader.ValueSpan);
                break;
        }
    }
}
