using System.Runtime.InteropServices;
using System.Text.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>Free-form JSON objects. Numbers become doubles, as in Consul.</summary>
internal static class JsonFreeMap
{
    /// <param name="value">A JSON object.</param>
    public static FreeMap Read(JsonElement value)
    {
        var reader = new Utf8JsonReader(JsonMarshal.GetRawUtf8Value(value), new JsonReaderOptions { MaxDepth = JsonScanner.MaxDepth + 1 });
        var builder = new FreeMapBuilder();
        while (reader.Read())
        {
            switch (reader.TokenType)
            {
                case JsonTokenType.StartObject: builder.BeginMap(); break;
                case JsonTokenType.StartArray: builder.BeginList(); break;
                case JsonTokenType.PropertyName: builder.Key(reader.GetString()!); break;
                case JsonTokenType.String: builder.Add(reader.GetString()); break;
                case JsonTokenType.Number: builder.Add(reader.GetDouble()); break;
                case JsonTokenType.True: builder.Add(true); break;
                case JsonTokenType.False: builder.Add(false); break;
                case JsonTokenType.Null: builder.Add(null); break;
                default:
                    if (builder.End() is { } map) return map;
                    break;
            }
        }

        throw new ArgumentException("not an object", nameof(value));
    }

    public static void Write(Utf8JsonWriter writer, FreeMap map)
    {
        for (var walk = new FreeMapWalk(map); walk.Next();)
        {
            if (walk.Key is { } key) writer.WritePropertyName(key);
            switch (walk.Part)
            {
                case FreeMapPart.MapBegin: writer.WriteStartObject(); break;
                case FreeMapPart.MapEnd: writer.WriteEndObject(); break;
                case FreeMapPart.ListBegin: writer.WriteStartArray(); break;
                case FreeMapPart.ListEnd: writer.WriteEndArray(); break;
                default: WriteScalar(writer, walk.Value); break;
            }
        }
    }

    private static void WriteScalar(Utf8JsonWriter writer, object? value)
    {
        switch (value)
        {
            case null: writer.WriteNullValue(); break;
            case bool flag: writer.WriteBooleanValue(flag); break;
            case long number: writer.WriteNumberValue(number); break;
            case ulong number: writer.WriteNumberValue(number); break;
            case double number: writer.WriteRawValue(GoFloat.Format(number), skipInputValidation: true); break;
            case string text: writer.WriteStringValue(text); break;
            default: throw new InvalidOperationException($"A free map holds a {value.GetType()}.");
        }
    }
}
