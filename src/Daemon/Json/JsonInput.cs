using System.Text.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Json;

/// <summary>Reads request bodies as Consul does: the first JSON value counts, whatever follows it is ignored.</summary>
internal static class JsonInput
{
    private static readonly JsonDocumentOptions s_options = new() { MaxDepth = JsonScanner.MaxDepth + 2 };

    /// <summary>Reads the text of a file. It must be one JSON value and nothing else.</summary>
    /// <param name="error">The place and the fault.</param>
    public static bool TryParseWhole(ReadOnlyMemory<byte> saved, out JsonElement root, out string error)
    {
        root = default;
        if (!TextDecoder.TryDecode(saved, out ReadOnlyMemory<byte> text, out error)) return false;
        var scanner = new JsonScanner(text.Span);
        error = scanner.ScanWhole() is { } fault ? JsonFault.Describe(text.Span, scanner, fault) : "";
        return error.Length == 0 && TryParse(text, out root, out error);
    }

    /// <param name="root">Owns its memory; valid independently of <paramref name="body"/>.</param>
    /// <param name="error"><c>EOF</c> for an empty body, <c>unexpected EOF</c> for a truncated one, otherwise what is wrong.</param>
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
