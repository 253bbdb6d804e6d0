using System.Text.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Json;

/// <summary>Parses request bodies as Consul does: only the first JSON value is read, and anything after it is ignored.</summary>
internal static class JsonInput
{
    private static readonly JsonDocumentOptions s_options = new() { MaxDepth = JsonScanner.MaxDepth + 2 };

    /// <summary>Parses the contents of a file, which must be exactly one JSON value.</summary>
    /// <param name="error">The error and its position.</param>
    public static bool TryParseWhole(ReadOnlyMemory<byte> text, out JsonElement root, out string error)
    {
        root = default;
        var scanner = new JsonScanner(text.Span);
        error = scanner.ScanWhole() is { } problem ? JsonSyntaxError.Describe(text.Span, scanner, problem) : "";
        return error.Length == 0 && TryParse(text, out root, out error);
    }

    /// <param name="root">Owns its memory; valid independently of <paramref name="body"/>.</param>
    /// <param name="error"><c>EOF</c> for an empty body, <c>unexpected EOF</c> for a truncated one, otherwise the syntax error.</param>
    public static bool TryParse(ReadOnlyMemory<byte> body, out JsonElement root, out string error)
    {
        ReadOnlySpan<byte> text = body.Span;
        var scanner = new JsonScanner(text);
        error = scanner.Scan() ?? "";
        if (error.Length > 0)
        {
            root = default;
            return false;
        }

        text = text[..scanner.Position];
        root = JsonElement.Parse(scanner.NeedsRepair ? JsonRepair.Repair(text) : text, s_options);
        return true;
    }
}
