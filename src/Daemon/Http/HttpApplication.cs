using System.Diagnostics;
using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Runs each request through routing, common headers, checks and the handler, in Consul's order. If the handler completes synchronously,
/// the request is served on the calling thread without allocating.
/// </summary>
/// <param name="meter">Counts API requests; null for none.</param>
internal sealed class HttpApplication(RouteTable routes, HttpOptions options, ILogger logger, RequestMeter? meter = null)
    : IHttpApplication<HttpExchange>
{
    public const string InternalError = "Internal error: see the agent's log";

    /// <summary>Few clients show response headers, so warnings are also logged, at a limited rate.</summary>
    private readonly LogThrottle _warningLog = LogThrottle.OncePer(TimeSpan.FromMinutes(1), TimeProvider.System);

    private readonly WatchLimiter _watches = new(options.Memory, logger, routes.Metrics);

    private volatile HttpOptions _options = options;

    /// <summary>False if the caller evaluates the errors of its requests itself.</summary>
    public bool LogsErrors { get; init; } = true;

    /// <summary>The current settings. A reload replaces them for all later requests.</summary>
    public HttpOptions Options
    {
        get => _options;
        set => _options = value;
    }

    /// <summary>Whether every request is reported to a request watch or the debug log, which requires its exchange.</summary>
    public bool ReportsEachRequest => routes.Sampler.IsActive || logger.IsEnabled(LogLevel.Debug);

    public HttpExchange CreateContext(IFeatureCollection contextFeatures)
    {
        var container = contextFeatures as IHostContextContainer<HttpExchange>;
        HttpExchange exchange = container?.HostContext ?? new HttpExchange();
        if (container is not null) container.HostContext = exchange;
        exchange.Begin(contextFeatures, _options, _watches);
        return exchange;
    }

    public Task ProcessRequestAsync(HttpExchange context) => RespondAsync(context).AsTask();

    /// <summary>Like <see cref="ProcessRequestAsync"/>, but without allocating a task.</summary>
    public ValueTask RespondAsync(HttpExchange context)
    {
        long start = context.Woken?.Start ?? Stopwatch.GetTimestamp();
        try
        {
            ValueTask handled = PayloadWork.IsLongTarget(context.RawTarget) ? HandleLongTargetAsync(context) : Handle(context);
            if (!handled.IsCompletedSuccessfully) return FinishAsync(context, handled, start);
            handled.GetAwaiter().GetResult();
            if (WasParked(context, start)) return default;
            ValueTask completed = context.CompleteAsync();
            if (!completed.IsCompletedSuccessfully) return FinishAsync(context, completed, start);
            completed.GetAwaiter().GetResult();
            Report(context, start);
            return default;
        }
        catch (Exception exception) when (exception is not BadHttpRequestException)
        {
            return new ValueTask(FailAsync(context, exception));
        }
    }

    public void DisposeContext(HttpExchange context, Exception? exception) => context.End();

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private async ValueTask FinishAsync(HttpExchange exchange, ValueTask pending, long start)
    {
        try
        {
            try
            {
                await pending;
            }
            catch (BodyTooLargeException rejection)
            {
                await exchange.RejectBodyAsync(StatusCodes.Status413PayloadTooLarge, rejection.Message);
            }
            catch (BodyQueueException rejection)
            {
                await exchange.RejectBodyAsync(StatusCodes.Status429TooManyRequests, rejection.Message);
            }
            catch (BodyDeniedException denial)
            {
                exchange.Error(denial.Message);
            }

            if (WasParked(exchange, start)) return;
            await exchange.CompleteAsync();
            Report(exchange, start);
        }
        catch (IOException overflow) when (overflow.InnerException is OverflowException && exchange.ContentLength is null)
        {
            // Kestrel reports every other invalid chunk size as a bad request.
            throw new BadHttpRequestException(overflow.Message, overflow);
        }
        catch (Exception exception) when (exception is not BadHttpRequestException)
        {
            await FailAsync(exchange, exception);
        }
    }

    private static bool WasParked(HttpExchange exchange, long start)
    {
        exchange.Parked?.Start = start;
        return exchange.Parked is not null;
    }

    /// <summary>A long target is expensive to decode, and may hold a filter that is expensive to compile.</summary>
    private async ValueTask HandleLongTargetAsync(HttpExchange exchange)
    {
        await HeavyWorkQueue.Payloads.EnterAsync();
        if (QueryParameters.HasTooMany(exchange.RawTarget))
            exchange.BadRequest($"Too many query parameters: the limit is {QueryParameters.MaxCount}");
        else await Handle(exchange);
    }

    private ValueTask Handle(HttpExchange exchange)
    {
        if (!exchange.TryRoute(routes)) return default;
        if (exchange.Route is not { } route)
        {
            SetConfiguredHeaders(exchange);
            exchange.Empty(StatusCodes.Status404NotFound);
            return default;
        }

        SetCommonHeaders(exchange, route);
        if (exchange.ParseQuery() is { } invalid)
        {
            // Consul responds with this status too, but only logs the cause.
            exchange.Text(StatusCodes.Status500InternalServerError, invalid);
            return default;
        }

        if (exchange.Query.Count > 0)
            (route.Traits.SelectParameters?.Invoke(exchange) ?? route.Traits.Parameters)?.WarnAboutOthers(exchange);
        if (exchange.Woken is { } woken) return woken.RespondAsync(exchange);
        return routes.Audit is { } audit && HttpAudit.Covers(exchange.Method, route)
            ? audit.RunAsync(exchange, route, Dispatch) : Dispatch(exchange, route);
    }

    private static ValueTask Dispatch(HttpExchange exchange, Route route)
    {
        if (!IsAdmitted(exchange, route) || (exchange.IsBlockingQuery && !exchange.TryBeginWatch())) return default;
        exchange.WarnIfKeyIsIgnored(route);
        return route.GroupGate is { } groups && groups.Matches(exchange)
            ? groups.HandleAsync(exchange, route.Handler) : route.Handler(exchange);
    }

    /// <summary>Runs the checks between routing and the handler. Returns false if a check has set the response.</summary>
    private static bool IsAdmitted(HttpExchange exchange, Route route)
    {
        HttpOptions options = exchange.Options;
        foreach (string prefix in options.Http.BlockEndpoints)
        {
            if (!BlockedEndpoints.Blocks(prefix, exchange, route)) continue;
            exchange.Text(StatusCodes.Status403Forbidden, "Endpoint is blocked by agent configuration");
            return false;
        }

        string method = exchange.Method;
        if (route.DeclaresMethods && !route.Allows(method))
        {
            exchange.Headers.Allow = route.Allow;
            if (HttpMethods.IsOptions(method)) exchange.Empty();
            else exchange.Text(StatusCodes.Status405MethodNotAllowed, $"method {method} not allowed");
            return false;
        }

        if (options.Http.AllowWriteFrom.Count == 0
            || HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || HttpMethods.IsOptions(method))
            return true;
        if (exchange.RemoteAddress is not { } address)
        {
            exchange.Error("unable to parse remote addr: address @: missing port in address");
            return false;
        }

        foreach (System.Net.IPNetwork network in options.Http.AllowWriteFrom)
        {
            if (network.Contains(address)) return true;
        }

        exchange.Text(StatusCodes.Status403Forbidden, "Access is restricted");
        return false;
    }

    private static void SetCommonHeaders(HttpExchange exchange, Route route)
    {
        SetConfiguredHeaders(exchange);
        if (!route.IsApi) return;
        HttpOptions options = exchange.Options;
        IHeaderDictionary headers = exchange.Headers;
        headers.Vary = "Accept-Encoding";
        if (options.Node.TranslateWanAddresses) headers["X-Consul-Translate-Addresses"] = "true";
        headers["X-Consul-Default-Acl-Policy"] = options.Acl.AppliedPolicy;
    }

    private static void SetConfiguredHeaders(HttpExchange exchange)
    {
        IReadOnlyList<KeyValuePair<string, string>> configured = exchange.Options.Http.ResponseHeaders;
        for (int i = 0; i < configured.Count; i++) exchange.Headers[configured[i].Key] = configured[i].Value;
    }

    private void Report(HttpExchange exchange, long start)
    {
        if (LogsErrors && exchange.ErrorText is { } error)
        {
            string url = LogUrl.Redact(exchange.RawTarget);
            error = LogUrl.RedactError(error, exchange.RawTarget, url);
            if (exchange.Aborted.IsCancellationRequested)
                HttpLog.RequestCancelled(logger, exchange.Method, url, exchange.RemoteEndPoint, error);
            else HttpLog.RequestError(logger, exchange.Method, url, exchange.RemoteEndPoint, error);
        }

        if (exchange.Warning is { } warning) LogWarning(exchange, warning);
        if (meter is not null && exchange.Route?.IsApi == true && !exchange.IsLongRunning) meter.Record(start);
        exchange.Route?.Timings?.Record(exchange.Method, start, exchange.ErrorText is not null);
        if (exchange.Options.Overload is { IsCounting: true } overload && exchange.Route?.IsApi == true) overload.Count(exchange.Requester);
        if (routes.Sampler.IsActive && exchange.Route?.IsApi == true)
        {
            bool isBlocking = exchange.IsBlockingQuery || exchange.IsLongRunning;
            routes.Sampler.Record(exchange.RemoteIp, exchange.Token(), $"{exchange.Method} {exchange.Path}", start, isBlocking);
        }

        if (!logger.IsEnabled(LogLevel.Debug)) return;
        string latency = GoDuration.Format(Stopwatch.GetElapsedTime(start));
        HttpLog.RequestFinished(logger, exchange.Method, LogUrl.Redact(exchange.RawTarget), exchange.RemoteEndPoint, latency);
    }

    /// <summary>Names the route instead of the URL, in which a misspelled token parameter would not be redacted.</summary>
    private void LogWarning(HttpExchange exchange, string warning)
    {
        if (_warningLog.ShouldLog())
            HttpLog.RequestWarning(logger, exchange.Method, exchange.Route!.Pattern, exchange.RemoteEndPoint, warning);
    }

    /// <summary>Logs a handler's exception and responds 500. If the response has started, aborts its connection instead.</summary>
    private async Task FailAsync(HttpExchange exchange, Exception exception)
    {
        bool isAbandoned = IsAbandoned(exchange, exception);
        string url = LogUrl.Redact(exchange.RawTarget);
        if (isAbandoned) HttpLog.Abandoned(logger, url, exchange.RemoteEndPoint);
        else if (exception is OutOfMemoryException)
            HttpLog.OutOfMemory(logger, exchange.Method, url, exchange.RemoteEndPoint, exchange.ContentLength ?? 0, exception.Message);
        else HttpLog.HandlerFailed(logger, exception, exchange.Method, url, exchange.RemoteEndPoint);

        if (isAbandoned || exchange.HasStarted)
        {
            exchange.Abort();
            return;
        }

        try
        {
            // The exception's message may contain data that the client must not read.
            exchange.Error(exception is OutOfMemoryException ? "Not enough memory for this request" : InternalError);
            await exchange.CompleteAsync();
        }
        catch (Exception failure) when (failure is not BadHttpRequestException)
        {
            HttpLog.Abandoned(logger, url, exchange.RemoteEndPoint);
            exchange.Abort();
        }
    }

    /// <summary>Returns whether the client disconnected while its request was being read or handled, or its response written.</summary>
    private static bool IsAbandoned(HttpExchange exchange, Exception exception) =>
        exception is ConnectionResetException or ConnectionAbortedException
        || (exception is OperationCanceledException or IOException
            && (exchange.HasStarted || exchange.ConnectionLost.IsCancellationRequested || exchange.Aborted.IsCancellationRequested));
}
