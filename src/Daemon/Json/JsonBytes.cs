using System.Buffers;
using System.Text.Json;

namespace Consul.Fast.Daemon.Json;

/// <summary>Encodes JSON into a new array, for request bodies and files. Allocates, so it is not for hot paths.</summary>
internal static class JsonBytes
{
    public static byte[] Encode(Action<Utf8JsonWriter> write, JsonWriterOptions options = default)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, options)) write(writer);
        return buffer.WrittenSpan.ToArray();
    }

    public static byte[] EncodeObject(Action<Utf8JsonWriter> writeMembers, JsonWriterOptions options = default) => Encode(
        writer =>
        {
            writer.WriteStartObject();
            writeMembers(writer);
            writer.WriteEndObject();
        },
        options);
}
