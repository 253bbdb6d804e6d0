using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Outbound;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/internal/ui/metrics-proxy/</c>: proxies the web UI's requests to the configured metrics backend.</summary>
internal sealed class MetricsProxyEndpoint(AgentAuthorization authorization, ILogger logger)
{
    /// <summary>Slightly longer than Prometheus's two-minute query timeout.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(130);

    /// <summary>
    /// Headers that are not forwarded: the caller's token, hop-by-hop headers, and headers that affect the response encoding.
    /// </summary>
    private static readonly string[] s_excludedHeaders =
        ["X-Consul-Token", "Accept-Encoding", "Connection", "Keep-Alive", "Proxy-Authorization", "Range", "TE", "Upgrade"];

    private readonly ProbeClient _web = new(new ProxySettings(Environment.GetEnvironmentVariable));

    public void Map(RouteTable routes) => routes.Add("/v1/internal/ui/metrics-proxy/", "GET", HandleAsync);

    private async ValueTask HandleAsync(HttpExchange exchange)
    {
        UiMetricsConfig config = exchange.Options.Ui.Metrics;
        if (exchange.Options.UiPath is null || config.BaseUrl.Length == 0)
        {
            exchange.NotFound(exchange.Options.UiPath is null ? "UI is not enabled" : "Metrics proxy is not enabled");
            return;
        }

        // Only use a token from the headers: a "token" query parameter may be meant for the metrics backend.
        ResolvedToken caller = await authorization.ResolveAsync(exchange.HeaderToken());
        if (caller.Error is not null || !caller.Authorizer.ReadsCatalog) exchange.Error(caller.Error ?? AccessErrors.PermissionDenied);
        else if (GetTarget(exchange, config.BaseUrl) is not { } target) exchange.BadRequest("Invalid path.");
        else if (IsAllowed(target, config)) await ForwardAsync(exchange, CreateRequest(exchange, target, config));
        else exchange.Empty(StatusCodes.Status403Forbidden);
    }

    /// <summary>
    /// Builds the backend URL. The router has already resolved <c>.</c> and <c>..</c> segments, so the path cannot escape the base URL.
    /// </summary>
    private static ProbeUrl? GetTarget(HttpExchange exchange, string baseUrl)
    {
        int question = exchange.RawTarget.IndexOf('?', StringComparison.Ordinal);
        string path = UrlPath.Escape(exchange.ArgumentBytes.Span.TrimEnd((byte)'/'));
        string text = $"{baseUrl.TrimEnd('/')}/{path}{(question < 0 ? "" : exchange.RawTarget[question..])}";
        return ProbeUrl.TryParse(text, out ProbeUrl target, out _) ? target : null;
    }

    private static ProbeRequest CreateRequest(HttpExchange exchange, ProbeUrl target, UiMetricsConfig config)
    {
        string[] leftOut = [.. s_excludedHeaders, .. config.AddHeaders.Select(static header => header.Key)];
        var request = new ProbeRequest(HttpMethods.Get, target)
        {
            Headers =
            [
                .. from header in exchange.RequestHeaders
                   where ProbeRequest.IsToken(header.Key) && !leftOut.Contains(header.Key, StringComparer.OrdinalIgnoreCase)
                   from value in header.Value
                   where !IsBearer(header.Key, value)
                   select KeyValuePair.Create(header.Key, value),
                .. config.AddHeaders,
            ],
        };
        return request with { HostHeader = (request with { Headers = config.AddHeaders }).Header("Host") };
    }

    private static bool IsBearer(string name, string value) =>
        name.Equals("Authorization", StringComparison.OrdinalIgnoreCase) && HttpExchange.BearerToken(value).Length > 0;

    private bool IsAllowed(ProbeUrl target, UiMetricsConfig config)
    {
        string path = Uri.UnescapeDataString(target.Path);
        if (config.PathAllowlist.Count == 0 || config.PathAllowlist.Contains(path)) return true;
        HttpLog.MetricsPathRejected(logger, path, config.PathAllowlist);
        return false;
    }

    private async ValueTask ForwardAsync(HttpExchange exchange, ProbeRequest request)
    {
        using var time = CancellationTokenSource.CreateLinkedTokenSource(exchange.Aborted);
        time.CancelAfter(Timeout);
        try
        {
            using ProbeExchange other = await _web.SendAsync(
                request, new ProbeTls("", false), followsRedirects: false, new Deadline(Timeout, time.Token));
            ProbeResponse response = other.Response;
            // The response is served from the web UI's origin, so it must not be able to run scripts there.
            exchange.Headers.ContentSecurityPolicy = "sandbox";
            exchange.Headers.XContentTypeOptions = "nosniff";
            if (response.Location.Length > 0) exchange.SetHeader("Location", response.Location);
            if (response.Body == Stream.Null)
            {
                exchange.Empty(response.Code);
                return;
            }

            await using Stream body = await exchange.BeginStreamAsync(
                response.Code, response.ContentType.Length == 0 ? null : HeaderText.Clean(response.ContentType));
            await response.Body.CopyToAsync(body, time.Token);
        }
        catch (Exception ex) when (ex is IOException or InvalidDataException or OperationCanceledException)
        {
            string reason = (ex as ProbeException)?.InnerException?.Message ?? ex.Message;
            if (!exchange.Aborted.IsCancellationRequested) HttpLog.MetricsServerFailed(logger, request.Url.Host, reason);
            if (exchange.HasStarted) exchange.Abort();
            else exchange.Empty(StatusCodes.Status502BadGateway);
        }
    }
}
