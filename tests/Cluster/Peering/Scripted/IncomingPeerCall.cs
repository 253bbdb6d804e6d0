using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>The server's end of a gRPC call, on Kestrel.</summary>
internal sealed class IncomingPeerCall(HttpContext context, IDisposable connection) : PeerCall
{
    private readonly Stream _input = context.Request.Body;
    private Dictionary<string, string> _trailers = [];

    /// <summary>The request's headers, including the pseudo-headers <c>:method</c>, <c>:scheme</c> and <c>:path</c>.</summary>
    public Dictionary<string, string> Headers { get; } = new(
        context.Request.Headers.Select(static header => KeyValuePair.Create(header.Key, $"{header.Value}")),
        StringComparer.OrdinalIgnoreCase)
    {
        [":method"] = context.Request.Method,
        [":scheme"] = context.Request.Scheme,
        [":path"] = context.Request.Path,
    };

    /// <summary>Ends the call after the queued messages.</summary>
    public void Finish(int code = 0, string message = "", object? detail = null)
    {
        _trailers = new() { ["grpc-status"] = $"{code}", ["grpc-message"] = message };
        if (detail is not null)
        {
            byte[] status = PeerWire.Encode("Status", new { Code = code, Message = message, Details = new[] { detail } });
            _trailers["grpc-status-details-bin"] = Convert.ToBase64String(status).TrimEnd('=');
        }

        CloseSend();
    }

    /// <summary>Sends the response. As in Consul, a call without messages has only one HEADERS frame.</summary>
    public async Task RespondAsync()
    {
        HttpResponse response = context.Response;
        response.ContentType = "application/grpc";
        await WriteMessagesAsync(response.Body, context.RequestAborted);
        IHeaderDictionary fields = response.HasStarted ? context.Features.Get<IHttpResponseTrailersFeature>()!.Trailers : response.Headers;
        foreach ((string name, string value) in _trailers) fields[name] = value;
    }

    public override void Dispose() => connection.Dispose();

    protected override Task<Stream> OpenInputAsync() => Task.FromResult(_input);

    protected override Task<string> ReadStatusAsync() => Task.FromResult("closed");
}
