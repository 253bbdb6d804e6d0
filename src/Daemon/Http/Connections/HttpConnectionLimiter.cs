using System.Net;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Telemetry.Load;
using Consul.Fast.Net;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Limits the connections per source address. A connection over the limit immediately gets a fixed 429 response and is closed. Clients on
/// Unix sockets are not counted. Thread safe.
/// </summary>
internal sealed class HttpConnectionLimiter(LimitConfig limits, ILogger logger, IMetrics metrics)
{
    private static readonly TimeSpan WriteBudget = TimeSpan.FromMilliseconds(10);

    private static readonly byte[] TooManyConnectionsResponse =
    [
        .. "HTTP/1.1 429 Too Many Requests\r\nContent-Type: text/plain\r\nContent-Length: 81\r\nConnection: close\r\n\r\n"u8,
        .. "Your IP is issuing too many concurrent connections, please rate limit your calls\n"u8,
    ];

    private readonly ConnectionLimiter _limiter = new(limit: 0)
    {
        Rejections = metrics.Series(MetricKind.Counter, LoadMetrics.HttpConnectionsRejected),
    };

    private readonly LogThrottle _rejections = LogThrottle.OncePer(TimeSpan.FromMinutes(1), TimeProvider.System);
    private volatile LimitConfig _limits = limits;

    /// <summary>Applies new limits to later connections.</summary>
    public void Reload(LimitConfig newLimits) => _limits = newLimits;

    /// <summary>
    /// Counts a connection from an address, or returns false if the limit is reached. On success, the caller must call <c>Leave</c> later.
    /// </summary>
    public bool TryEnter(IPAddress address)
    {
        int limit = IPAddress.IsLoopback(address) ? _limits.HttpMaxConnectionsPerLoopbackClient : _limits.HttpMaxConnectionsPerClient;
        if (_limiter.TryEnter(address, limit)) return true;
        if (_rejections.ShouldLog()) HttpLog.TooManyConnections(logger, address, limit);
        return false;
    }

    public void Leave(IPAddress address) => _limiter.Leave(address);

    /// <summary>Sends the 429 response to a client that has too many connections.</summary>
    public static async Task RejectAsync(ConnectionContext connection)
    {
        try
        {
            await connection.Transport.Output.WriteAsync(TooManyConnectionsResponse).AsTask().WaitAsync(WriteBudget);
        }
        catch (TimeoutException)
        {
            connection.Abort(new ConnectionAbortedException("no time to refuse the connection"));
        }
    }
}
