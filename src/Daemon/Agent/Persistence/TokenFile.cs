using System.Buffers;
using System.Text.Json;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>The file that persists tokens set at runtime. Readable only by its owner.</summary>
internal sealed class TokenFile(string dataDirectory)
{
    public string Path { get; } = System.IO.Path.Combine(dataDirectory, "acl-tokens.json");

    /// <param name="problem">The read error; null if the file is valid or does not exist.</param>
    public AclTokens Read(out string? problem)
    {
        problem = null;
        if (!File.Exists(Path)) return new AclTokens();
        try
        {
            if (JsonInput.TryParseWhole(TextFile.ReadUtf8(Path), out JsonElement root, out string error))
            {
                var fields = new JsonFields(root, "token.persistedTokens").Lenient();
                var tokens = new AclTokens();
                foreach (AgentTokenKind kind in AgentTokenKind.All)
                    tokens = kind.With(tokens, fields.String(kind.Name, kind.LaterName.Length > 0 ? kind.LaterName : kind.Name));
                error = fields.Finish() ?? "";
                if (error.Length == 0) return tokens;
            }

            problem = $"failed to decode tokens file \"{Path}\": {error}";
        }
        catch (Exception exception) when (GoErrors.IsFileError(exception))
        {
            problem = $"failed reading tokens file \"{Path}\": {GoErrors.File("open", Path, exception)}";
        }

        return new AclTokens();
    }

    /// <exception cref="IOException">The new tokens are not durable; the file contains either the old or the new tokens.</exception>
    public void Write(AclTokens tokens)
    {
        var content = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(content, JsonLayout.Compact))
        {
            writer.WriteStartObject();
            foreach (AgentTokenKind kind in AgentTokenKind.All)
                if (kind.Get(tokens) is { Length: > 0 } token) writer.WriteString(kind.Name, token);
            writer.WriteEndObject();
        }

        AtomicFile.Write(Path, content.WrittenSpan, durable: true);
    }
}
