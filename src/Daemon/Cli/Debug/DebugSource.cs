using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Debug;

/// <summary>The format in which a response is written to its file.</summary>
internal enum DebugFormat
{
    AsSent,
    Json,

    /// <summary>JSON with the properties of every object sorted by name.</summary>
    SortedJson,
}

/// <summary>One file of a debug capture and the endpoint that provides its content.</summary>
/// <param name="Parameter">A query parameter. An empty name means none.</param>
/// <param name="Prefix">The prefix of error messages.</param>
internal sealed record DebugSource(string File, string Path, DebugFormat Form, (string Name, string Value) Parameter, string Prefix = "")
{
    /// <summary>Queries the agent and writes the file. Returns an error message, or null on success.</summary>
    /// <exception cref="OperationCanceledException">The request was cancelled.</exception>
    public async Task<string?> CaptureAsync(ConsulClient client, string folder, CancellationToken cancellation)
    {
        QueryText query = new QueryText().AddIf(Parameter.Name.Length > 0, Parameter.Name, Parameter.Value);
        Reply reply = await client.GetAsync(Path, query, cancellation);
        if (reply.Error is not null) return Prefix + reply.Error.TrimEnd();
        string path = $"{folder}/{File}";
        if (Form == DebugFormat.AsSent) return await WriteAsync(path, reply.Body);
        if (!JsonInput.TryParse(reply.Body, out JsonElement value, out string error)) return Prefix + error;
        return await WriteAsync(path, Json(Form == DebugFormat.SortedJson ? writer => WriteSorted(writer, value) : value.WriteTo));
    }

    public static async Task<string?> WriteAsync(string path, ReadOnlyMemory<byte> content)
    {
        try
        {
            await System.IO.File.WriteAllBytesAsync(path, content, CancellationToken.None);
            return null;
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            return GoErrors.File("open", path, ex);
        }
    }

    /// <summary>Encodes JSON file content, indented with tabs.</summary>
    public static byte[] Json(Action<Utf8JsonWriter> write) => Encoding.UTF8.GetBytes(CliJson.Text(write, '\t', 1));

    private static void WriteSorted(Utf8JsonWriter writer, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteStartObject();
                foreach (JsonProperty member in value.EnumerateObject().OrderBy(static member => member.Name, StringComparer.Ordinal))
                {
                    writer.WritePropertyName(member.Name);
                    WriteSorted(writer, member.Value);
                }

                writer.WriteEndObject();
                break;
            case JsonValueKind.Array:
                writer.WriteStartArray();
                foreach (JsonElement item in value.EnumerateArray()) WriteSorted(writer, item);
                writer.WriteEndArray();
                break;
            default:
                value.WriteTo(writer);
                break;
        }
    }
}
