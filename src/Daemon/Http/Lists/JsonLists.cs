using System.Text.Json;

namespace Consul.Fast.Daemon.Http;

internal static class JsonLists
{
    /// <summary>Returns a writer of JSON arrays, given a writer of their items.</summary>
    public static Action<Utf8JsonWriter, IReadOnlyList<T>> Writer<T>(Action<Utf8JsonWriter, T> write) => (writer, list) =>
    {
        writer.WriteStartArray();
        for (int i = 0; i < list.Count; i++) write(writer, list[i]);
        writer.WriteEndArray();
    };
}
