using Consul.Fast.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Limits the blocking queries and streams of all clients together. A connection limit cannot protect the agent's memory from them, because
/// it ignores HTTP/2 streams, Unix sockets and the number of addresses. Thread safe.
/// </summary>
internal sealed class WatchLimiter(ILogger logger)
{
    public const string Rejection = "too many blocking queries and streams for this agent's memory; close those that are unused, "
        + "give the agent more memory, or set limits.http_max_conns_per_client to replace this limit";

    /// <summary>The buffers of a TLS connection need about twice the memory of a watch.</summary>
    private const int OwnTlsConnectionWeight = 3;

    private readonly LogThrottle _rejections = LogThrottle.OncePer(TimeSpan.FromMinutes(1), TimeProvider.System);
    private long _total;

    /// <summary>Counts a watch until its permit is released, or returns false if it exceeds the limit in the exchange's options.</summary>
    public bool TryEnter(HttpExchange exchange, out Permit permit)
    {
        int weight = exchange.HasOwnTlsConnection ? OwnTlsConnectionWeight : 1;
        permit = new Permit(this, weight);
        if (Interlocked.Add(ref _total, weight) <= exchange.Options.MaxWatches) return true;
        permit.Release();
        if (_rejections.ShouldLog()) HttpLog.TooManyWatches(logger, exchange.RemoteEndPoint, exchange.Options.MaxWatches);
        return false;
    }

    /// <summary>One watch's part of the limit; the default value holds nothing. Only one copy may be released.</summary>
    internal struct Permit(WatchLimiter limiter, int weight)
    {
        public readonly bool IsHeld => limiter is not null;

        public void Release()
        {
            if (IsHeld) Interlocked.Add(ref limiter._total, -weight);
            this = default;
        }
    }
}
