using System.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http;

internal static partial class HttpLog
{
    [LoggerMessage(5200, LogLevel.Debug, "Request finished: method={Method} url={Url} from={From} latency={Latency}",
        SkipEnabledCheck = true)]
    public static partial void RequestFinished(ILogger logger, string method, string url, string from, string latency);

    [LoggerMessage(5201, LogLevel.Error, "Request error: method={Method} url={Url} from={From} error={Error}")]
    public static partial void RequestError(ILogger logger, string method, string url, string from, string error);

    [LoggerMessage(5219, LogLevel.Warning, "Request warning: method={Method} route={Route} from={From} warning={Warning}")]
    public static partial void RequestWarning(ILogger logger, string method, string route, string from, string warning);

    [LoggerMessage(5209, LogLevel.Information, "Request cancelled: method={Method} url={Url} from={From} error={Error}")]
    public static partial void RequestCancelled(ILogger logger, string method, string url, string from, string error);

    [LoggerMessage(5202, LogLevel.Error, "Request handler failed: method={Method} url={Url} from={From}")]
    public static partial void HandlerFailed(ILogger logger, Exception exception, string method, string url, string from);

    [LoggerMessage(5212, LogLevel.Error, "Connection failed: from={From}")]
    public static partial void ConnectionFailed(ILogger logger, Exception exception, EndPoint? from);

    [LoggerMessage(5203, LogLevel.Information, "Started HTTP server: address={Address} network={Network}")]
    public static partial void Started(ILogger logger, string address, string network);

    [LoggerMessage(5210, LogLevel.Information, "Started HTTPS server: address={Address} network={Network}")]
    public static partial void StartedHttps(ILogger logger, string address, string network);

    [LoggerMessage(5211, LogLevel.Warning, "TLS handshake failed: from={From} reason={Reason}")]
    public static partial void HandshakeFailed(ILogger logger, EndPoint? from, string reason);

    [LoggerMessage(5213, LogLevel.Error, "target URL path is not allowed: path={Path} path_allowlist=[{Allowlist}]")]
    public static partial void MetricsPathRejected(ILogger logger, string path, IReadOnlyList<string> allowlist);

    [LoggerMessage(5214, LogLevel.Error, "http: proxy error: server={Server} error={Error}")]
    public static partial void MetricsServerFailed(ILogger logger, string server, string error);

    [LoggerMessage(5215, LogLevel.Warning,
        "Rejecting connections from an address that has too many; raise limits.http_max_conns_per_client: from={From} limit={Limit}")]
    public static partial void TooManyConnections(ILogger logger, IPAddress from, int limit);

    [LoggerMessage(5220, LogLevel.Warning,
        "Rejecting blocking queries and streams for lack of memory; find the program that leaks them, give the agent more memory, "
        + "or set limits.http_max_conns_per_client: from={From} limit={Limit}")]
    public static partial void TooManyWatches(ILogger logger, string from, long limit);

    [LoggerMessage(5221, LogLevel.Warning,
        "Closing new HTTPS connections after one request, and rejecting their blocking queries, for lack of memory; find the program "
        + "that leaks connections, give the agent more memory, or set limits.http_max_conns_per_client: open={Open}")]
    public static partial void TooManyTlsConnections(ILogger logger, int open);

    [LoggerMessage(5222, LogLevel.Warning,
        "Closing the HTTPS connections that have been silent for the longest, because the KV store or uploads need their memory; "
        + "give the agent more memory")]
    public static partial void EvictingTlsConnections(ILogger logger);

    [LoggerMessage(5204, LogLevel.Information, "Stopping HTTP server")]
    public static partial void Stopping(ILogger logger);

    [LoggerMessage(5205, LogLevel.Warning, "Replacing socket: path={Path}")]
    public static partial void ReplacingSocket(ILogger logger, string path);

    [LoggerMessage(5206, LogLevel.Debug, "Request abandoned by the client: url={Url} from={From}")]
    public static partial void Abandoned(ILogger logger, string url, string from);

    [LoggerMessage(5208, LogLevel.Error,
        "Not enough memory for a request: method={Method} url={Url} from={From} body_bytes={BodyBytes} error={Error}")]
    public static partial void OutOfMemory(ILogger logger, string method, string url, string from, long bodyBytes, string error);

    [LoggerMessage(5207, LogLevel.Warning,
        "Failed to accept a connection, will retry: address={Address} error={Error}")]
    public static partial void AcceptFailed(ILogger logger, EndPoint address, string error);
}
