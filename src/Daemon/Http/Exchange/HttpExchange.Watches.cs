using Consul.Fast.Daemon.Config.Runtime;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <content>Counts a blocking query or a stream against the agent's <see cref="WatchLimiter"/>.</content>
internal sealed partial class HttpExchange
{
    private WatchLimiter _watches = null!;
    private WatchLimiter.Permit _watchPermit;

    /// <summary>Null unless Kestrel serves this request over HTTPS.</summary>
    private HttpsConnection? _https;

    internal WatchLimiter Watches => _watches;

    internal bool IsBlockingQuery => _query.Count > 0 && (_query.Has("index") || _query.Has("hash")) && HttpMethods.IsGet(Method);

    internal bool HasTemporaryConnection => _https is { IsTemporary: true };

    /// <summary>The sizes of an HTTPS connection, and of a client agent's watch, already include Kestrel's memory.</summary>
    internal int WatchExtraBytes => _http1 is not null && _https is null && _options.Memory.IsServer ? MemoryBudget.KestrelWatchBytes : 0;

    /// <summary>
    /// The most that this response may pass to its connection in one step. Kestrel sends HTTP/2 frames from queued work items, so all the
    /// blocking queries that one change wakes buffer their responses before the first is sent.
    /// </summary>
    private long BufferedBytesMax => _watchPermit.IsHeld && HttpProtocol.IsHttp2(_request.Protocol)
        ? _options.Memory.TransferBytesPerWatch : long.MaxValue;

    /// <summary>Counts this request as a watch until it ends. Returns false if an error response has been set.</summary>
    internal bool TryBeginWatch()
    {
        if (_watchPermit.IsHeld || _watches.TryEnter(this, out _watchPermit)) return true;
        Text(StatusCodes.Status429TooManyRequests, HasTemporaryConnection ? TlsConnectionLimiter.Rejection : WatchLimiter.Rejection);
        Headers.RetryAfter = RetryAfterSeconds;
        // A program that leaks watches also leaks their connections, which would lock out the other programs of its host.
        if (!HttpProtocol.IsHttp2(_request.Protocol)) Headers.Connection = "close";
        return false;
    }

    /// <summary>Passes the permit to the connection that takes over a parked query or a detached body.</summary>
    internal WatchLimiter.Permit TakeWatchPermit()
    {
        (WatchLimiter.Permit permit, _watchPermit) = (_watchPermit, default);
        return permit;
    }
}
