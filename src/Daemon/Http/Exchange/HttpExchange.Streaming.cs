using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <summary>A response body of unlimited duration that does not use its exchange.</summary>
internal interface IResponseStream
{
    /// <summary>Writes the body. An exception aborts the response.</summary>
    Task RunAsync(PipeWriter output, CancellationToken disconnected);
}

/// <content>Hands a long-lived response over to its connection, so that the exchange can be reused while the response is idle.</content>
internal sealed partial class HttpExchange
{
    /// <summary>The body that the connection must write after the handler has returned; null if there is none.</summary>
    internal IResponseStream? DetachedBody { get; private set; }

    /// <summary>
    /// Asks proxies to pass on each part of the body immediately. Otherwise, nginx buffers it, and HAProxy's compression holds it back.
    /// </summary>
    public void DisableProxyBuffering()
    {
        Headers.CacheControl = "no-store, no-transform";
        Headers["X-Accel-Buffering"] = "no";
    }

    /// <summary>Responds 200 with an uncompressed stream. On the fast path, the stream runs after this method has completed.</summary>
    public async ValueTask StreamAsync(string contentType, IResponseStream body)
    {
        SetResponse(StatusCodes.Status200OK, contentType);
        _isStream = true;
        if (CanPark)
        {
            Headers.Connection = "close";
            DetachedBody = body;
        }

        await StartHead(null);
        if (!CanPark) await body.RunAsync(_responseBody.Writer, Aborted);
    }
}
