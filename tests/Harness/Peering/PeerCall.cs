using System.Buffers.Binary;
using System.Net;
using System.Threading.Channels;

namespace Consul.Fast.Tests.Harness;

/// <summary>Either end of a gRPC call. Messages wait in a queue for flow-control credit, and are read only on demand.</summary>
internal abstract class PeerCall : IDisposable
{
    private const int HeaderBytes = 5;

    private readonly Channel<byte[]> _unsent = Channel.CreateUnbounded<byte[]>();

    /// <summary>The number of messages that the connection has not taken yet.</summary>
    public int Unsent => _unsent.Reader.Count;

    /// <summary>
    /// Why the other end's messages have ended; null until <see cref="ReceiveAsync"/> has returned null. A server's status is
    /// <c>code: message</c>, a client's half-close is <c>closed</c>, and a connection error starts with <c>broken</c>.
    /// </summary>
    public string? Status { get; private set; }

    public void Send(byte[] message)
    {
        byte[] frame = [0, 0, 0, 0, 0, .. message];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        _unsent.Writer.TryWrite(frame);
    }

    public void CloseSend() => _unsent.Writer.TryComplete();

    public async Task<byte[]?> ReceiveAsync()
    {
        try
        {
            Stream body = await OpenInputAsync();
            byte[] header = new byte[HeaderBytes];
            if (await body.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false) > 0)
            {
                byte[] message = new byte[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1))];
                await body.ReadExactlyAsync(message);
                return message;
            }

            Status = await ReadStatusAsync();
        }
        catch (Exception ex) when (ex is IOException or HttpRequestException or OperationCanceledException or ObjectDisposedException)
        {
            Status = $"broken: {ex.Message}";
        }

        return null;
    }

    /// <summary>Closes the call's connection.</summary>
    public abstract void Dispose();

    protected abstract Task<Stream> OpenInputAsync();

    protected abstract Task<string> ReadStatusAsync();

    /// <summary>Writes the queued messages until <see cref="CloseSend"/>.</summary>
    protected async Task WriteMessagesAsync(Stream output, CancellationToken cancellation)
    {
        await foreach (byte[] frame in _unsent.Reader.ReadAllAsync(cancellation))
        {
            await output.WriteAsync(frame, cancellation);
            await output.FlushAsync(cancellation);
        }
    }
}

/// <summary>The client's end of a call, on its own connection of .NET's HTTP/2 stack.</summary>
internal sealed class OutgoingPeerCall : PeerCall
{
    private readonly Stream _connection;
    private readonly HttpClient _http;
    private readonly Task<HttpResponseMessage> _response;

    /// <param name="connection">Has completed its TLS handshake, if it has any.</param>
    /// <param name="token">The ACL token; empty for none.</param>
    public OutgoingPeerCall(Stream connection, string authority, string method, string token = "")
    {
        _connection = connection;
        var handler = new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, _) => ValueTask.FromResult(connection) };
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        var request = new HttpRequestMessage(HttpMethod.Post, $"http://{authority}{method}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new RequestBody(this) { Headers = { ContentType = new("application/grpc") } },
            Headers = { { "te", "trailers" } },
        };
        if (token.Length > 0) request.Headers.Add("x-consul-token", token);
        _response = _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Sends the only request, and waits for the end of the call. The reply is empty if the server sent none.</summary>
    public async Task<(string Status, byte[] Reply)> InvokeAsync(byte[] request)
    {
        Send(request);
        CloseSend();
        byte[]? reply = await ReceiveAsync();
        if (reply is not null) Assert.Null(await ReceiveAsync());
        return (Status!, reply ?? []);
    }

    public override void Dispose()
    {
        _connection.Dispose();
        CloseSend();
        _http.Dispose();
    }

    protected override async Task<Stream> OpenInputAsync() => await (await _response).Content.ReadAsStreamAsync();

    protected override async Task<string> ReadStatusAsync()
    {
        HttpResponseMessage response = await _response;
        return $"{Find("grpc-status")}: {Uri.UnescapeDataString(Find("grpc-message"))}";

        string Find(string name) => string.Concat(
            response.Headers.Concat(response.TrailingHeaders).Where(field => field.Key == name).SelectMany(static field => field.Value));
    }

    private sealed class RequestBody(OutgoingPeerCall call) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            await stream.FlushAsync(cancellationToken);
            await call.WriteMessagesAsync(stream, cancellationToken);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
