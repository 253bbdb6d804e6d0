using System.Text;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>An HTTP check: passing on any 2xx response, warning on 429, critical otherwise.</summary>
internal sealed class HttpCheck : PeriodicCheck
{
    private readonly ProbeRequest? _request;

    /// <summary>The error that prevented building the request.</summary>
    private readonly string _error;

    /// <summary>The target for the output, which everyone who may discover the service can read.</summary>
    private readonly string _redactedTarget;

    public HttpCheck(CheckEnvironment environment, CheckType type)
        : base(environment, type, TimeSpan.FromSeconds(10))
    {
        _redactedTarget = Secrets.RedactUrl(Target);
        string method = type.Method.Length > 0 ? type.Method : "GET";
        if (!ProbeRequest.IsToken(method)) _error = $"net/http: invalid method {GoText.Quote(method)}";
        else if (ProbeUrl.TryParse(Target, out ProbeUrl url, out _error)) _request = CreateRequest(method, url, type);
    }

    /// <summary>The service's URL, or the URL of the proxy that exposes the check.</summary>
    private string Target => Type.ProxyHttp.Length > 0 ? Type.ProxyHttp : Type.Http;

    protected override async Task ProbeAsync(Deadline deadline)
    {
        if (_request is null)
        {
            Publish(CheckStatus.Critical, _error);
            return;
        }

        try
        {
            using ProbeExchange exchange = await Environment.Web.SendAsync(
                _request, Environment.Tls.Create(Type), followsRedirects: !Type.DisableRedirects, deadline).ConfigureAwait(false);
            ProbeResponse response = exchange.Response;
            string? body = Environment.ReportsBodies ? await ReadTailAsync(response, deadline).ConfigureAwait(false) : null;
            string status = response.Code is >= 200 and < 300 ? CheckStatus.Passing
                : response.Code == 429 ? CheckStatus.Warning : CheckStatus.Critical;
            Publish(status, body is null
                ? $"HTTP {_request.Method} {_redactedTarget}: {response.Status}"
                : $"HTTP {_request.Method} {_redactedTarget}: {response.Status} Output: {RedactBody(body, _request.Url)}");
        }
        catch (RedirectNotAllowedException ex)
        {
            // The target has responded, typically with the address of a sign-in page.
            Publish(CheckStatus.Passing, $"HTTP {_request.Method} {_redactedTarget}: {ex.Message}");
        }
        catch (ProbeException ex)
        {
            if (!Stopped) Environment.ResultLogger.HttpRequestFailed(Type.CheckId, ex.Message);
            Publish(CheckStatus.Critical, ex.Message);
        }
    }

    /// <summary>Error pages and redirects often repeat the request's URL.</summary>
    private string RedactBody(string body, ProbeUrl url)
    {
        if (_redactedTarget == Target) return body;
        string query = "?" + url.Query;
        return Secrets.Redact(body.Replace(query, Secrets.RedactUrl(query), StringComparison.Ordinal));
    }

    private static ProbeRequest CreateRequest(string method, ProbeUrl url, CheckType type)
    {
        var headers = new List<KeyValuePair<string, string>>();
        foreach ((string name, IReadOnlyList<string>? values) in type.Header ?? SortedMap<IReadOnlyList<string>?>.Empty)
        {
            foreach (string value in values ?? []) headers.Add(new(name, value));
        }

        var request = new ProbeRequest(method, url) { Headers = headers, Body = Encoding.UTF8.GetBytes(type.Body) };
        if (request.Header("User-Agent").Length == 0) headers.Add(new("User-Agent", "Consul Health Check"));
        if (request.Header("Accept").Length == 0) headers.Add(new("Accept", "text/plain, text/*, */*"));
        return request with { HostHeader = request.Header("Host") };
    }

    private async Task<string> ReadTailAsync(ProbeResponse response, Deadline deadline)
    {
        var tail = new TailBuffer(OutputMaxSize);
        try
        {
            await tail.FillAsync(response.Body, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception ex) when (ex is IOException or OperationCanceledException or InvalidDataException)
        {
            // The status code has already determined the result; report the partial body.
            if (!Stopped) Environment.Logger.HttpBodyFailed(Type.CheckId, ex.Message);
        }

        return tail.ToString();
    }
}
