using System.Buffers;
using System.Text.Json;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Http;

/// <summary>Writes the JSON body of a response.</summary>
internal static class JsonBody
{
    [ThreadStatic]
    private static Utf8JsonWriter? _compactWriter;

    public static void Write<T>(IBufferWriter<byte> output, bool pretty, T value, Action<Utf8JsonWriter, T> write)
    {
        if (pretty)
        {
            using (var indenting = new Utf8JsonWriter(output, JsonLayout.Indented)) write(indenting, value);
            output.Write("\n"u8);
            return;
        }

        // The thread's writer is removed while in use, so that a nested call creates its own.
        Utf8JsonWriter writer = _compactWriter ?? new Utf8JsonWriter(output, JsonLayout.Compact);
        _compactWriter = null;
        writer.Reset(output);
        write(writer, value);
        writer.Flush();
        _compactWriter = writer;
    }
}
