using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>Builds the request that follows a redirect, using the rules of Go's HTTP library.</summary>
internal static class Redirect
{
    /// <summary>The number of redirects at which a request fails.</summary>
    public const int Max = 10;

    /// <summary>Sensitive headers, which are forwarded only to the same host or its subdomains.</summary>
    private static readonly string[] SecretHeaders = ["Authorization", "Www-Authenticate", "Cookie", "Cookie2"];

    public static bool IsRedirect(int code) => code is 301 or 302 or 303 or 307 or 308;

    /// <param name="first">The original request.</param>
    /// <param name="last">The request that received the redirect.</param>
    /// <returns>The next request, or null with an error message.</returns>
    public static ProbeRequest? Next(ProbeRequest first, ProbeRequest last, int code, string location, out string error)
    {
        if (last.Url.Resolve(location, out error) is not { } url)
        {
            error = $"failed to parse Location header {GoText.Quote(Secrets.RedactUrl(location, isMalformed: true))}: {error}";
            return null;
        }

        bool keepsMethod = code is 307 or 308 || last.Method is "GET" or "HEAD";
        bool keepsSecrets = IsSameOrBelow(Address(url), Address(last.Url));
        // Copy from the previous request, so that a dropped header does not reappear on a later redirect.
        var headers = last.Headers
            .Where(header => !header.Key.Equals("Referer", StringComparison.OrdinalIgnoreCase)
                && (keepsSecrets || !SecretHeaders.Contains(header.Key, StringComparer.OrdinalIgnoreCase)))
            .ToList();
        string referer = last.Url.ToString(withUser: false);
        if (last.Url.Scheme != "https" || url.Scheme != "http") headers.Add(new("Referer", keepsSecrets ? referer : referer.Split('?')[0]));
        bool isRelative = !ProbeUrl.TryParse(location, out ProbeUrl reference, out _) || reference.Scheme.Length == 0;
        return new ProbeRequest(keepsMethod ? last.Method : "GET", url)
        {
            Headers = headers,
            Body = code is 307 or 308 ? first.Body : default,
            HostHeader = isRelative ? last.HostHeader : "",
        };
    }

    private static string Address(ProbeUrl url) => $"{url.HostName.ToLowerInvariant()}:{url.Port}";

    private static bool IsSameOrBelow(string address, string parent) =>
        address == parent || address.EndsWith("." + parent, StringComparison.Ordinal);
}
