using System.Buffers;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Agent telemetry: <c>/v1/agent/metrics</c>, its stream, and the log stream <c>/v1/agent/monitor</c>.</summary>
internal sealed class AgentTelemetryEndpoint(
    MetricsRegistry metrics, AgentLogging logging, AgentAuthorization authorization, TimeProvider time, ILogger logger)
{
    private const string PrometheusDisabled = "Prometheus is not enabled since its retention time is not positive. "
        + "Add telemetry { prometheus_retention_time = \"60s\" disable_hostname = true } to the agent's configuration and restart it.";

    /// <summary>A log stream does not resolve its token for every line, because a failed resolution logs a line itself.</summary>
    private static readonly TimeSpan s_reauthorizeInterval = TimeSpan.FromSeconds(1);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/agent/metrics", "GET", authorization.Reads(AccessResource.Agent, MetricsAsync));
        routes.Add(
            "/v1/agent/metrics/stream", "GET", authorization.Reads(AccessResource.Agent, StreamMetricsAsync),
            new() { BlockedWith = ["/v1/agent/metrics"] });
        routes.Add("/v1/agent/monitor", "GET", authorization.Reads(AccessResource.Agent, MonitorAsync));
    }

    private ValueTask MetricsAsync(HttpExchange exchange)
    {
        if (!WantsPrometheus(exchange))
        {
            exchange.Json(metrics.LastInterval(), static (writer, snapshot) => snapshot.WriteJson(writer));
        }
        else if (metrics.Retention <= TimeSpan.Zero)
        {
            exchange.Text(StatusCodes.Status415UnsupportedMediaType, PrometheusDisabled);
        }
        else
        {
            exchange.Text(StatusCodes.Status200OK, PrometheusText.Write(metrics), PrometheusText.ContentType);
        }

        return default;
    }

    private static bool WantsPrometheus(HttpExchange exchange)
    {
        if (exchange.Query.Get("format") == "prometheus") return true;
        string accept = exchange.RequestHeaders.Accept.ToString();
        return accept.Contains("application/openmetrics-text", StringComparison.Ordinal)
            || (accept.Contains("text/plain", StringComparison.Ordinal) && accept.Contains("version=0.0.4", StringComparison.Ordinal));
    }

    /// <summary>Sends one line of JSON for each interval that completes, until the client disconnects or loses its permission.</summary>
    private async ValueTask StreamMetricsAsync(HttpExchange exchange)
    {
        CancellationToken aborted = exchange.Aborted;
        long sent = metrics.CurrentInterval;
        try
        {
            exchange.DisableProxyBuffering();
            await using Stream stream = await exchange.BeginStreamAsync(StatusCodes.Status200OK, HttpExchange.JsonContentType);
            await stream.FlushAsync(aborted);
            using var timer = new PeriodicTimer(s_reauthorizeInterval, time);
            while (await timer.WaitForNextTickAsync(aborted) && await IsStillAuthorizedAsync(exchange))
            {
                if (metrics.CurrentInterval == sent) continue;
                sent = metrics.CurrentInterval;
                await stream.WriteAsync(FormatLine(metrics.LastInterval()), aborted);
                await stream.FlushAsync(aborted);
            }
        }
        catch (Exception ex) when (ex is OperationCanceledException or IOException)
        {
            // The client disconnected.
        }
    }

    private static ReadOnlyMemory<byte> FormatLine(MetricsSnapshot snapshot)
    {
        var line = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(line, JsonLayout.Compact)) snapshot.WriteJson(writer);
        line.Write("\n"u8);
        return line.WrittenMemory;
    }

    private async ValueTask<bool> IsStillAuthorizedAsync(HttpExchange exchange)
    {
        (string? error, Authorizer current) = await authorization.ReauthorizeAsync(exchange.Token(), earlier: Authorizer.AllowAll);
        return error is null && current.MayRead(AccessResource.Agent, authorization.Node);
    }

    private async ValueTask MonitorAsync(HttpExchange exchange)
    {
        var level = LogLevel.Information;
        if (exchange.Query.Get("loglevel") is { Length: > 0 } name && !LogLevels.TryParse(name, out level))
        {
            exchange.BadRequest($"Unknown log level: {name}");
            return;
        }

        CancellationToken aborted = exchange.Aborted;
        using LogSubscription subscription = logging.Subscribe(level, exchange.Query.Has("logjson"));
        try
        {
            exchange.DisableProxyBuffering();
            await using Stream stream = await exchange.BeginStreamAsync(StatusCodes.Status200OK, contentType: null);
            await stream.FlushAsync(aborted);
            long authorizedAt = time.GetTimestamp();
            while (await subscription.Lines.WaitToReadAsync(aborted))
            {
                if (time.GetElapsedTime(authorizedAt) >= s_reauthorizeInterval)
                {
                    if (!await IsStillAuthorizedAsync(exchange)) break;
                    authorizedAt = time.GetTimestamp();
                }

                while (subscription.Lines.TryRead(out byte[]? line)) await stream.WriteAsync(line, aborted);
                await stream.FlushAsync(aborted);
            }
        }
        catch (Exception ex) when (ex is OperationCanceledException or IOException)
        {
            // The client disconnected.
        }

        if (subscription.Dropped > 0) logger.MonitorDroppedLines(subscription.Dropped);
    }
}
