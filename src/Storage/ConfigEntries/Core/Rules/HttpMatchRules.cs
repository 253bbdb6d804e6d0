using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Validates the HTTP match criteria of routes and intentions.</summary>
internal static class HttpMatchRules
{
    /// <summary>Counts the non-empty strings.</summary>
    public static int CountNonEmpty(params ReadOnlySpan<string> texts)
    {
        int count = 0;
        foreach (string text in texts) count += text.Length > 0 ? 1 : 0;
        return count;
    }

    public static IReadOnlyList<string> Upper(IReadOnlyList<string> methods) =>
        [.. methods.Select(static method => method.ToUpperInvariant())];

    /// <returns>The first error, or null.</returns>
    public static string? Headers(IReadOnlyList<HttpHeaderMatch>? headers)
    {
        for (int i = 0; i < headers?.Count; i++)
        {
            HttpHeaderMatch header = headers[i];
            if (header.Name.Length == 0) return $"Header[{i}] missing required Name field";
            int ways = (header.Present ? 1 : 0) + CountNonEmpty(header.Exact, header.Regex, header.Prefix, header.Suffix, header.Contains);
            if (ways != 1 && header.Contains.Length > 0) return $"Header[{i}] cannot combine Contains with another match";
            if (header.IgnoreCase && (header.Present || header.Regex.Length > 0))
                return $"Header[{i}] can use IgnoreCase only with Exact, Prefix, Suffix, or Contains";
            if (ways != 1) return $"Header[{i}] should only contain one of Present, Exact, Prefix, Suffix, or Regex";
        }

        return null;
    }

    /// <param name="methods">HTTP methods, in upper case.</param>
    /// <returns>The first error, or null.</returns>
    public static string? Methods(IReadOnlyList<string>? methods)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (string method in methods ?? [])
        {
            if (!IsMethod(method)) return $"Methods contains an invalid method {GoText.Quote(method)}";
            if (!seen.Add(method)) return $"Methods contains {GoText.Quote(method)} more than once";
        }

        return null;
    }

    private static bool IsMethod(string method) =>
        method is "GET" or "HEAD" or "POST" or "PUT" or "PATCH" or "DELETE" or "CONNECT" or "OPTIONS" or "TRACE";
}
