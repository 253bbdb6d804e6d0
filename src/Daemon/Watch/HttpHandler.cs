using System.Globalization;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Text;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Watch;

/// <summary>A watch handler that sends each result to a URL.</summary>
internal sealed class HttpHandler(HttpHandlerConfig config, ProbeClient web, ILogger logger)
{
    /// <summary>The number of trailing response bytes captured for the log.</summary>
    private const int OutputBytes = 4096;

    private readonly string _redactedUrl = Secrets.RedactUrl(config.Path, isMalformed: !ProbeUrl.TryParse(config.Path, out _, out _));

    public async Task HandleAsync(WatchResult result, CancellationToken end)
    {
        string problem = ProbeRequest.IsToken(config.Method) ? "" : $"net/http: invalid method \"{config.Method}\"";
        if (problem.Length > 0 || !ProbeUrl.TryParse(config.Path, out ProbeUrl url, out problem))
        {
            logger.HttpWatchUnusable(_redactedUrl, problem);
            return;
        }

        var request = new ProbeRequest(config.Method, url)
        {
            // A configured User-Agent takes precedence, because the first one wins.
            Headers =
            [
                new("Content-Type", "application/json"), new("X-Consul-Index", result.Index.ToString(CultureInfo.InvariantCulture)),
                .. config.Header, new("User-Agent", "Consul Watch"),
            ],
            Body = result.Json,
        };
        using var time = CancellationTokenSource.CreateLinkedTokenSource(end);
        time.CancelAfter(config.Timeout);
        try
        {
            await SendAsync(request, new Deadline(config.Timeout, time.Token)).ConfigureAwait(false);
        }
        catch (ProbeException error)
        {
            if (!end.IsCancellationRequested) logger.HttpWatchFailed(_redactedUrl, error.Message);
        }
    }

    private async Task SendAsync(ProbeRequest request, Deadline deadline)
    {
        var tls = new ProbeTls("", config.TlsSkipVerify) { IsLenient = true };
        using ProbeExchange exchange = await web.SendAsync(request, tls, followsRedirects: true, deadline).ConfigureAwait(false);
        var output = new TailBuffer(OutputBytes);
        try
        {
            await output.FillAsync(exchange.Response.Body, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception ex) when (ex is IOException or OperationCanceledException or InvalidDataException)
        {
            // The status has been received, so log the partial body.
        }

        if (exchange.Response.Code is >= 200 and < 300) logger.HttpWatchOutput(_redactedUrl, output.ToCapturedText());
        else logger.HttpWatchRejected(_redactedUrl, exchange.Response.Status, output.ToCapturedText());
    }
}
