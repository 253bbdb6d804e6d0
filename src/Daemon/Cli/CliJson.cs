using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli;

/// <summary>How the commands print JSON.</summary>
internal static class CliJson
{
    /// <summary>For what goes straight into a stream.</summary>
    public static JsonWriterOptions Indented(char character, int size) => new()
    {
        Indented = true,
        IndentCharacter = character,
        IndentSize = size,
        NewLine = "\n",
        Encoder = GoJsonEncoder.Instance,
        MaxDepth = JsonLayout.MaxDepth,
    };

    /// <summary>What <paramref name="write"/> writes, one member a line; no newline at the end.</summary>
    public static string Text(Action<Utf8JsonWriter> write, char character = ' ', int size = 4)
    {
        using var text = new MemoryStream();
        using (var writer = new Utf8JsonWriter(text, Indented(character, size))) write(writer);
        return Encoding.UTF8.GetString(text.GetBuffer(), 0, (int)text.Length);
    }

    /// <summary>An agent's answer as it came, with tabs.</summary>
    public static string Tabbed(JsonElement value) => Text(value.WriteTo, '\t', 1);
}
