using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Watch;

/// <summary>A field of an object.</summary>
/// <param name="OmitEmpty">Whether to omit the field if it is missing or has the zero value.</param>
internal readonly record struct JsonField(string Name, JsonShape Shape, bool OmitEmpty = false);

/// <summary>
/// Describes a type in Consul's Go API client. Handlers receive results as that client would serialize them: with all of its fields, in its
/// order, and without unknown fields.
/// </summary>
/// <param name="Write">
/// Writes a value, which may be undefined. Throws <see cref="UnexpectedShapeException"/> if it has the wrong type.
/// </param>
/// <param name="IsEmpty">Returns whether a value is the zero value.</param>
internal sealed record JsonShape(Action<Utf8JsonWriter, JsonElement> Write, Func<JsonElement, bool> IsEmpty)
{
    public static readonly JsonShape Text = new(
        static (writer, value) => writer.WriteStringValue(value.Text()), static value => value.Text().Length == 0);

    public static readonly JsonShape Number = new(
        static (writer, value) => writer.WriteNumberValue(value.Number()), static value => value.Number() == 0);

    public static readonly JsonShape Flag = new(
        static (writer, value) => writer.WriteBooleanValue(value.Flag()), static value => !value.Flag());

    /// <summary>A duration string, such as <c>1m30s</c>.</summary>
    public static readonly JsonShape Duration = new(
        static (writer, value) => writer.WriteStringValue(IsMissing(value) ? "0s" : value.Text()), IsMissing);

    /// <summary>A base64 string.</summary>
    public static readonly JsonShape Bytes = Pointer(Text);

    /// <summary>An object with arbitrary values.</summary>
    public static readonly JsonShape Free = Pointer(new JsonShape(WriteFree, static value => !value.Members().Any()));

    /// <summary>Returns an object shape with the given fields. Other fields are dropped.</summary>
    public static JsonShape Struct(params JsonField[] fields) => new(
        (writer, value) =>
        {
            writer.WriteStartObject();
            foreach ((string name, JsonShape shape, bool omitEmpty) in fields)
            {
                JsonElement field = value.Field(name);
                if (omitEmpty && shape.IsEmpty(field)) continue;
                writer.WritePropertyName(name);
                shape.Write(writer, field);
            }

            writer.WriteEndObject();
        },
        static _ => false);

    /// <summary>Returns a nullable shape, which writes null for a missing value.</summary>
    public static JsonShape Pointer(JsonShape target) => new(
        (writer, value) =>
        {
            if (IsMissing(value)) writer.WriteNullValue();
            else target.Write(writer, value);
        },
        value => IsMissing(value) || target.IsEmpty(value));

    /// <param name="select">Selects the items to write, or null to write all items.</param>
    public static JsonShape List(JsonShape item, Func<JsonElement, IEnumerable<JsonElement>>? select = null) => Pointer(new JsonShape(
        (writer, value) =>
        {
            writer.WriteStartArray();
            foreach (JsonElement element in select is null ? value.Items() : select(value)) item.Write(writer, element);
            writer.WriteEndArray();
        },
        static value => !value.Items().Any()));

    /// <summary>Returns a shape that writes the first item of a list, or null if the list is empty.</summary>
    public static JsonShape First(JsonShape item) => new(
        (writer, value) => Pointer(item).Write(writer, value.Items().FirstOrDefault()), static value => !value.Items().Any());

    public static JsonShape Map(JsonShape item) => Pointer(new JsonShape(
        (writer, value) =>
        {
            writer.WriteStartObject();
            foreach (JsonProperty member in value.Members())
            {
                writer.WritePropertyName(member.Name);
                item.Write(writer, member.Value);
            }

            writer.WriteEndObject();
        },
        static value => !value.Members().Any()));

    private static void WriteFree(Utf8JsonWriter writer, JsonElement value)
    {
        // Throws if the value is not an object.
        _ = value.Members();
        JsonFreeMap.Write(writer, JsonFreeMap.Read(value));
    }

    private static bool IsMissing(JsonElement value) => value.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null;
}
