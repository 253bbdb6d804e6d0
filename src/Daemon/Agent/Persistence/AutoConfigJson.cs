using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>
/// Encodes and decodes the auto-config response as protobuf JSON. This differs from Go's JSON in two ways: 64-bit numbers are strings, and
/// a record's create and modify indexes are nested in a separate object.
/// </summary>
internal static class AutoConfigJson
{
    private const string Indexes = "RaftIndex";

    /// <summary>Exceeds the nesting depth of any valid message.</summary>
    private const int DepthMax = 16;

    public static byte[] Encode(AutoConfigResponse received)
    {
        using JsonDocument plain = JsonDocument.Parse(Written(writer => RecordJson.Write(writer, received)));
        return Written(writer => Copy(writer, plain.RootElement, "", ToProtobuf));
    }

    /// <summary>Decodes a response. On failure, returns null and the error message.</summary>
    public static AutoConfigResponse? Decode(byte[] content, out string error)
    {
        try
        {
            using JsonDocument persisted = JsonDocument.Parse(content, new JsonDocumentOptions { MaxDepth = DepthMax });
            using JsonDocument plain = JsonDocument.Parse(Written(writer => Copy(writer, persisted.RootElement, "", FromProtobuf)));
            var fields = new JsonFields(plain.RootElement, "pbautoconf.AutoConfigResponse");
            AutoConfigResponse received = RecordInput.AutoConfigResponse(fields);
            error = fields.Finish() ?? "";
            return error.Length == 0 ? received : null;
        }
        catch (JsonException ex)
        {
            // Don't use the exception's message, which may quote secrets near the error.
            error = $"invalid JSON on line {ex.LineNumber + 1}";
            return null;
        }
        catch (InvalidOperationException)
        {
            error = "a string is not valid Unicode";
            return null;
        }
    }

    private static void ToProtobuf(Utf8JsonWriter writer, JsonProperty field, string parent)
    {
        if (field.Name == "CreateIndex") writer.WriteStartObject(Indexes);
        writer.WritePropertyName(field.Name);
        if (IsWide(field.Name, parent)) writer.WriteStringValue(field.Value.GetRawText());
        else Copy(writer, field.Value, field.Name, ToProtobuf);
        if (field.Name == "ModifyIndex") writer.WriteEndObject();
    }

    private static void FromProtobuf(Utf8JsonWriter writer, JsonProperty field, string parent)
    {
        if (field is { Name: Indexes, Value.ValueKind: JsonValueKind.Object })
        {
            foreach (JsonProperty index in field.Value.EnumerateObject()) FromProtobuf(writer, index, Indexes);
            return;
        }

        writer.WritePropertyName(field.Name);
        if (IsWide(field.Name, parent) && ulong.TryParse(field.Value.ToString(), CultureInfo.InvariantCulture, out ulong number))
            writer.WriteNumberValue(number);
        else Copy(writer, field.Value, field.Name, FromProtobuf);
    }

    private static bool IsWide(string name, string parent) =>
        name is "Index" or "CreateIndex" or "ModifyIndex" || (name == "SerialNumber" && parent == "Roots");

    /// <param name="copyField">Called for each field of an object, with the name of the object or of its enclosing list.</param>
    private static void Copy(Utf8JsonWriter writer, JsonElement value, string name, Action<Utf8JsonWriter, JsonProperty, string> copyField)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteStartObject();
                foreach (JsonProperty field in value.EnumerateObject()) copyField(writer, field, name);
                writer.WriteEndObject();
                break;
            case JsonValueKind.Array:
                writer.WriteStartArray();
                foreach (JsonElement item in value.EnumerateArray()) Copy(writer, item, name, copyField);
                writer.WriteEndArray();
                break;
            default:
                value.WriteTo(writer);
                break;
        }
    }

    private static byte[] Written(Action<Utf8JsonWriter> write) => JsonBytes.Encode(write, JsonLayout.Indented);
}
