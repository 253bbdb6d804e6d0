using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Agent.Execution;

/// <summary>Encodes and decodes the JSON objects that the sender and the agents exchange during a remote execution.</summary>
internal static class ExecutionJson
{
    public static T? Read<T>(ReadOnlyMemory<byte> text, string typeName, Func<JsonFields, T> read, out string error)
        where T : class
    {
        if (!JsonInput.TryParse(text, out JsonElement root, out error)) return null;
        JsonFields fields = new JsonFields(root, typeName).Lenient();
        T value = read(fields);
        error = fields.Finish() ?? "";
        return error.Length == 0 ? value : null;
    }

    public static byte[] Write(Action<Utf8JsonWriter> members)
    {
        using var output = new MemoryStream();
        using (var json = new Utf8JsonWriter(output, new JsonWriterOptions { Encoder = GoJsonEncoder.Instance }))
        {
            json.WriteStartObject();
            members(json);
            json.WriteEndObject();
        }

        return output.ToArray();
    }
}
