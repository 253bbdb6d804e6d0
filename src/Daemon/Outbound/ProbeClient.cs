using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>Thrown when a request gets no response. The message contains the redacted URL and the reason.</summary>
internal sealed class ProbeException(string message, Exception? inner = null) : IOException(message, inner);

/// <summary>Thrown instead of following a redirect to a host that the <see cref="AddressPolicy"/> excludes.</summary>
internal sealed class RedirectNotAllowedException(string status, AddressNotAllowedException cause)
    : Exception($"{status}. The redirect was not followed, because {cause.Message}", cause);

/// <summary>
/// Sends the HTTP requests of checks. Each request uses a new connection, because every check run must prove that the target accepts
/// connections.
/// </summary>
/// <param name="policy">Limits the addresses of all requests, including those that follow a redirect; null for no limit.</param>
internal sealed class ProbeClient(ProxySettings proxies, AddressPolicy? policy = null)
{
    /// <summary>Sends a request and follows redirects. Throws <see cref="ProbeException"/>.</summary>
    /// <returns>The response and its connection. The caller must dispose it.</returns>
    public async Task<ProbeExchange> SendAsync(ProbeRequest first, ProbeTls tls, bool followsRedirects, Deadline deadline)
    {
        ProbeRequest request = first;
        string? redirect = null;
        for (int sent = 1; ; sent++)
        {
            ProbeExchange exchange = await SendOnceAsync(first, request, redirect, tls, deadline).ConfigureAwait(false);
            (int code, string location) = (exchange.Response.Code, exchange.Response.Location);
            if (!followsRedirects || !Redirect.IsRedirect(code) || location.Length == 0) return exchange;
            redirect = exchange.Response.Status;
            exchange.Dispose();
            if (Redirect.Next(first, request, code, location, out string error) is not { } next)
            {
                throw Failed(first, request.Url.ToString(), error);
            }

            if (sent == Redirect.Max) throw Failed(first, location, $"stopped after {Redirect.Max} redirects");
            request = next;
        }
    }

    /// <summary>Formats an HTTP method as error messages show it: <c>Get</c>, <c>Post</c>.</summary>
    public static string Verb(string method) => method[..1] + method[1..].ToLowerInvariant();

    /// <param name="redirect">The status of the response that has led to this request; null for the first.</param>
    private async Task<ProbeExchange> SendOnceAsync(
        ProbeRequest first, ProbeRequest request, string? redirect, ProbeTls tls, Deadline deadline)
    {
        ProbeUrl url = request.Url;
        if (request.Validate() is { } invalid) throw Failed(first, url.ToString(), invalid);
        try
        {
            bool isSecure = url.Scheme == "https";
            ProbeUrl? proxy = proxies.For(url.Scheme, url.HostName, url.Port);
            var route = new Route(url.HostName, url.Port, proxy, IsTunnel: isSecure, isSecure ? tls : null, policy);
            // The proxy sees the request only if it forwards the request itself rather than tunneling.
            string? credentials = proxy is null || isSecure || proxy.Scheme == "socks5" ? null : proxy.Credentials ?? "";
            Connection connection = await Connection.OpenAsync(route, deadline).ConfigureAwait(false);
            return await ProbeExchange.StartAsync(connection, request, credentials, deadline.Token).ConfigureAwait(false);
        }
        catch (AddressNotAllowedException ex) when (redirect is not null)
        {
            throw new RedirectNotAllowedException(redirect, ex);
        }
        catch (Exception ex) when (ex is IOException or OperationCanceledException)
        {
            string reason = deadline.IsOver
                ? "context deadline exceeded (Client.Timeout exceeded while awaiting headers)" : ex.Message;
            throw Failed(first, url.ToString(), reason, ex);
        }
    }

    private static ProbeException Failed(ProbeRequest first, string url, string reason, Exception? ex = null) =>
        new($"{Verb(first.Method)} \"{Secrets.RedactUrl(url)}\": {reason}", ex);
}
