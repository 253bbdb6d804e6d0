using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Consul.Fast.Daemon.Json.Trees;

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

    public static void Write(Utf8JsonWriter json, DataNode node)
    {
        switch (node)
        {
            case { Kind: DataKind.Map }:
                json.WriteStartObject();
                foreach (DataNode member in node.Items)
                {
                    json.WritePropertyName(member.Name);
                    Write(json, member);
                }

                json.WriteEndObject();
                break;
            case { Kind: DataKind.List }:
                json.WriteStartArray();
                foreach (DataNode item in node.Items) Write(json, item);
                json.WriteEndArray();
                break;
            case { Kind: DataKind.Plain, Text: "" }:
                json.WriteNullValue();
                break;
            case { Kind: DataKind.Plain, Boolean: { } value }:
                json.WriteBooleanValue(value);
                break;
            case { Kind: DataKind.Plain }
                when decimal.TryParse(node.Text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number):
                json.WriteNumberValue(number);
                break;
            default:
                json.WriteStringValue(node.Text);
                break;
        }
    }

    /// <summary>The reader limits the depth of the recursion.</summary>
    private static void ReadValue(ref Utf8JsonReader reader, DataNode node)
    {
        node.Kind = reader.TokenType switch
        {
            JsonTokenType.StartObject => DataKind.Map,
            JsonTokenType.StartArray => DataKind.List,
            JsonTokenType.String => DataKind.Text,
            _ => DataKind.Plain,
        };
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
