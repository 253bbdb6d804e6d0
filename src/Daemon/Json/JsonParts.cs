using System.Text.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>Writes field values the way Go does. A null list or map is written as <c>null</c>.</summary>
internal static class JsonParts
{
    public delegate void ItemWriter<in T>(Utf8JsonWriter writer, T item, JsonForm form);

    /// <summary>Writes the response to a create request: an object with the new ID.</summary>
    public static void WriteId(Utf8JsonWriter writer, string id)
    {
        writer.WriteStartObject();
        writer.WriteString("ID"u8, id);
        writer.WriteEndObject();
    }

    public static IReadOnlyList<T>? OrEmpty<T>(IReadOnlyList<T>? list, JsonForm form) =>
        list is null && form != JsonForm.NullLists ? [] : list;

    public static void WriteList<T>(
        Utf8JsonWriter writer, JsonEncodedText name, IReadOnlyList<T>? list, JsonForm form, ItemWriter<T> write)
    {
        writer.WritePropertyName(name);
        WriteItems(writer, list, form, write);
    }

    public static void WriteItems<T>(Utf8JsonWriter writer, IReadOnlyList<T>? list, JsonForm form, ItemWriter<T> write)
    {
        if (list is null)
        {
            writer.WriteNullValue();
            return;
        }

        writer.WriteStartArray();
        for (int i = 0; i < list.Count; i++) write(writer, list[i], form);
        writer.WriteEndArray();
    }

    public static void WriteMap<T>(Utf8JsonWriter writer, JsonEncodedText name, SortedMap<T>? map, JsonForm form, ItemWriter<T> write)
    {
        writer.WritePropertyName(name);
        if (map is null)
        {
            writer.WriteNullValue();
            return;
        }

        writer.WriteStartObject();
        for (int i = 0; i < map.Count; i++)
        {
            writer.WritePropertyName(map[i].Key);
            write(writer, map[i].Value, form);
        }

        writer.WriteEndObject();
    }

    /// <summary>Writes a nullable value type.</summary>
    public static void WriteOptional<T>(Utf8JsonWriter writer, JsonEncodedText name, T? value, JsonForm form, ItemWriter<T> write)
        where T : struct
    {
        writer.WritePropertyName(name);
        if (value is { } present) write(writer, present, form);
        else writer.WriteNullValue();
    }

    public static void WriteGoTime(Utf8JsonWriter writer, GoTime time, JsonForm form) => writer.WriteStringValue(time.ToString());

    public static void WriteBytes(Utf8JsonWriter writer, byte[]? bytes, JsonForm form)
    {
        if (bytes is null) writer.WriteNullValue();
        else writer.WriteBase64StringValue(bytes);
    }

    public static void WriteDirEntry(Utf8JsonWriter writer, DirEntry? entry, JsonForm form)
    {
        if (entry is null) writer.WriteNullValue();
        else RecordJson.Write(writer, entry);
    }

    public static void WriteInt32(Utf8JsonWriter writer, int number, JsonForm form) => writer.WriteNumberValue(number);

    public static void WriteInt64(Utf8JsonWriter writer, long number, JsonForm form) => writer.WriteNumberValue(number);

    public static void WriteUInt64(Utf8JsonWriter writer, ulong number, JsonForm form) => writer.WriteNumberValue(number);

    public static void WriteSingle(Utf8JsonWriter writer, float value, JsonForm form) =>
        writer.WriteRawValue(GoFloat.Format(value), skipInputValidation: true);

    public static void WriteFlag(Utf8JsonWriter writer, bool flag, JsonForm form) => writer.WriteBooleanValue(flag);

    public static void WriteText(Utf8JsonWriter writer, string text, JsonForm form) => writer.WriteStringValue(text);

    public static void WriteFreeMap(Utf8JsonWriter writer, FreeMap? map, JsonForm form)
    {
        if (map is null) writer.WriteNullValue();
        else JsonFreeMap.Write(writer, map);
    }

    public static void WriteFloat(Utf8JsonWriter writer, double value) =>
        writer.WriteRawValue(GoFloat.Format(value), skipInputValidation: true);

    /// <summary>Writes a float as an array item. The indentation is added here because the writer does not indent raw values.</summary>
    public static void WriteFloat(Utf8JsonWriter writer, double value, JsonForm form)
    {
        string text = GoFloat.Format(value);
        JsonWriterOptions options = writer.Options;
        if (options.Indented) text = "\n" + new string(options.IndentCharacter, options.IndentSize * writer.CurrentDepth) + text;
        writer.WriteRawValue(text, skipInputValidation: true);
    }
}
