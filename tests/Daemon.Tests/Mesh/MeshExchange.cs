using System.Text.Json;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>A recorded request to a Consul server with service mesh, and its response.</summary>
/// <param name="Location">The file name and line number.</param>
/// <param name="Note">A note that describes the exchange.</param>
/// <param name="Token">The caller's token secret, or null if there is none.</param>
/// <param name="Body">The request body, or null if none was sent.</param>
internal sealed record MeshExchange(
    string Location, int Number, string Note, string Method, string Target, string? Token, string? Body, int Status,
    IReadOnlyDictionary<string, string> Headers, string Response)
{
    /// <param name="file">The file name without its extension.</param>
    public static IEnumerable<MeshExchange> Read(string file)
    {
        int number = 0;
        foreach (string line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Vectors/mesh", file + ".jsonl")))
        {
            using JsonDocument recorded = JsonDocument.Parse(line);
            yield return Create(recorded.RootElement, file, ++number);
        }
    }

    private static MeshExchange Create(JsonElement recorded, string file, int number)
    {
        JsonElement request = recorded.GetProperty("request"), response = recorded.GetProperty("response");
        IReadOnlyDictionary<string, string> sent = GetHeaders(request);
        return new MeshExchange(
            $"{file} {number}", number, GetText(recorded, "note") ?? "", GetText(request, "method")!, GetText(request, "path")!,
            sent.GetValueOrDefault("X-Consul-Token"), GetText(request, "body"), response.GetProperty("status").GetInt32(),
            GetHeaders(response), GetText(response, "body") ?? "");
    }

    private static string? GetText(JsonElement element, string name) =>
        element.TryGetProperty(name, out JsonElement value) ? value.GetString() : null;

    private static Dictionary<string, string> GetHeaders(JsonElement element) =>
        !element.TryGetProperty("headers", out JsonElement headers) || headers.ValueKind != JsonValueKind.Object ? [] : headers.EnumerateObject()
            .ToDictionary(static header => header.Name, static header => header.Value.GetString()!, StringComparer.OrdinalIgnoreCase);
}
