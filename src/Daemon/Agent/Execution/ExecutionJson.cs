using System.Text.Json;
using Consul.Fast.Daemon.Json;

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

    public static byte[] Write(Action<Utf8JsonWriter> members) => JsonBytes.EncodeObject(members, JsonLayout.Compact);
}
