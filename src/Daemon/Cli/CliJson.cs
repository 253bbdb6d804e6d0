using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli;

/// <summary>JSON formatting for command output.</summary>
internal static class CliJson
{
    /// <summary>Returns writer options for indented JSON that is written directly to a stream.</summary>
    public static JsonWriterOptions Indented(char character, int size) => new()
    {
        Indented = true,
        IndentCharacter = character,
        IndentSize = size,
        NewLine = "\n",
        Encoder = GoJsonEncoder.Instance,
        MaxDepth = JsonLayout.MaxDepth,
    };

    /// <summary>Returns the output of <paramref name="write"/> as indented JSON, without a trailing newline.</summary>
    public static string Text(Action<Utf8JsonWriter> write, char character = ' ', int size = 4) =>
        Encoding.UTF8.GetString(JsonBytes.Encode(write, Indented(character, size)));

    /// <summary>Formats an agent's response with tab indentation, leaving its content unchanged.</summary>
    public static string Tabbed(JsonElement value) => Text(value.WriteTo, '\t', 1);
}
