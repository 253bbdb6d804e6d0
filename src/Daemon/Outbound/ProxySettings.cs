using System.Net;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>
/// Decides which requests use a proxy, with the same variables and rules as Go's HTTP library: <c>HTTP_PROXY</c>, <c>HTTPS_PROXY</c> and
/// <c>NO_PROXY</c>, or their lowercase forms. Requests to localhost are never proxied.
/// </summary>
internal sealed class ProxySettings
{
    private readonly ProbeUrl? _http;
    private readonly ProbeUrl? _https;
    private readonly string? _httpError;
    private readonly List<NoProxyRule> _exceptions = [];

    /// <param name="variable">Returns the value of an environment variable, or null.</param>
    public ProxySettings(Func<string, string?> variable)
    {
        _http = Parse(Either("HTTP_PROXY"));
        _https = Parse(Either("HTTPS_PROXY"));
        // Under CGI, a client can set HTTP_PROXY by sending a "Proxy" header.
        if (_http is not null && !string.IsNullOrEmpty(variable("REQUEST_METHOD")))
        {
            _httpError = "refusing to use HTTP_PROXY value in CGI environment; see golang.org/s/cgihttpproxy";
        }

        foreach (string entry in Either("NO_PROXY").Split(','))
        {
            if (NoProxyRule.Parse(entry.Trim().ToLowerInvariant()) is { } rule) _exceptions.Add(rule);
        }

        string Either(string name) => variable(name) is { Length: > 0 } value ? value : variable(name.ToLowerInvariant()) ?? "";
    }

    public static ProxySettings None { get; } = new(static _ => null);

    /// <summary>
    /// Returns the proxy for a scheme and address, or null for a direct connection. Throws <see cref="DialException"/> if the configured
    /// proxy is unsafe to use.
    /// </summary>
    public ProbeUrl? For(string scheme, string host, int port)
    {
        ProbeUrl? proxy = scheme == "https" ? _https : scheme == "http" ? _http : null;
        if (proxy is null) return null;
        if (proxy == _http && scheme == "http" && _httpError is not null) throw new DialException(_httpError);
        if (host == "localhost") return null;
        IPAddress? address = IPAddress.TryParse(host, out IPAddress? parsed) ? parsed : null;
        if (address is not null && IPAddress.IsLoopback(address)) return null;
        host = host.ToLowerInvariant();
        return _exceptions.Exists(rule => rule.Matches(host, address, port)) ? null : proxy;
    }

    /// <summary>Parses a proxy URL. A bare host defaults to HTTP.</summary>
    private static ProbeUrl? Parse(string value)
    {
        if (value.Length == 0) return null;
        if (ProbeUrl.TryParse(value, out ProbeUrl url, out _) && url.Scheme is "http" or "https" or "socks5") return url;
        return ProbeUrl.TryParse("http://" + value, out url, out _) ? url : null;
    }
}
