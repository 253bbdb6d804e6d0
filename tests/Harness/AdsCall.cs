using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Consul.Fast.Tests.Harness;

/// <summary>Where and how an xDS client connects.</summary>
internal sealed record AdsTarget(EndPoint Address)
{
    public AdsTarget(int port)
        : this(new IPEndPoint(IPAddress.Loopback, port))
    {
    }

    /// <summary>The ACL token in the gRPC metadata; empty for none.</summary>
    public string Token { get; init; } = "";

    /// <summary>Null for plaintext.</summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>Opens the connection instead of a socket to <see cref="Address"/>, for a simulated network.</summary>
    public Func<CancellationToken, ValueTask<Stream>>? Connect { get; init; }

    /// <summary>Ends the wait for a response instead of a deadline in real time, for a simulated clock.</summary>
    public CancellationToken? Cancellation { get; init; }
}

/// <summary>One bidirectional call of the aggregated discovery service, on its own connection of .NET's HTTP/2 stack.</summary>
internal sealed class AdsCall : IDisposable
{
    private readonly Channel<byte[]> _requests = Channel.CreateUnbounded<byte[]>();
    private readonly HttpClient _http;
    private readonly Task<HttpResponseMessage> _response;
    private readonly CancellationToken? _cancellation;

    public AdsCall(AdsTarget target, string method = "DeltaAggregatedResources")
    {
        _cancellation = target.Cancellation;
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = target.Tls,
            ConnectCallback = async (_, cancellation) =>
            {
                if (target.Connect is { } connect) return await connect(cancellation);
                var socket = new Socket(target.Address.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(target.Address, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        string service = $"{(target.Tls is null ? "http" : "https")}://localhost/envoy.service.discovery.v3.AggregatedDiscoveryService";
        var request = new HttpRequestMessage(HttpMethod.Post, $"{service}/{method}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new RequestStream(_requests.Reader) { Headers = { ContentType = new("application/grpc") } },
        };
        if (target.Token.Length > 0) request.Headers.Add("x-consul-token", target.Token);
        _response = _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>The final status as <c>code: message</c>; null until <see cref="ReceiveAsync"/> has returned null.</summary>
    public string? Status { get; private set; }

    public void Send(byte[] message)
    {
        byte[] frame = [0, 0, 0, 0, 0, .. message];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        _requests.Writer.TryWrite(frame);
    }

    /// <summary>Ends the client's side of the call.</summary>
    public void CloseSend() => _requests.Writer.TryComplete();

    /// <summary>Returns the next message, or null at the end of the call.</summary>
    public async Task<byte[]?> ReceiveAsync()
    {
        using CancellationTokenSource deadline = _cancellation is { } cancellation
            ? CancellationTokenSource.CreateLinkedTokenSource(cancellation) : new CancellationTokenSource(Until.Deadline);
        HttpResponseMessage response = await _response.WaitAsync(deadline.Token);
        Stream body = await response.Content.ReadAsStreamAsync(deadline.Token);
        byte[] header = new byte[5];
        if (await body.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, deadline.Token) == 0)
        {
            Status = $"{Trailer("grpc-status")}: {Uri.UnescapeDataString(Trailer("grpc-message"))}";
            return null;
        }

        byte[] message = new byte[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1))];
        await body.ReadExactlyAsync(message, deadline.Token);
        return message;

        string Trailer(string name) => string.Concat(
            response.Headers.Concat(response.TrailingHeaders).Where(field => field.Key == name).SelectMany(static field => field.Value));
    }

    public void Dispose()
    {
        CloseSend();
        if (_response.IsCompletedSuccessfully) _response.Result.Dispose();
        _http.Dispose();
    }

    private sealed class RequestStream(ChannelReader<byte[]> frames) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            await stream.FlushAsync(cancellationToken);
            await foreach (byte[] frame in frames.ReadAllAsync(cancellationToken))
            {
                await stream.WriteAsync(frame, cancellationToken);
                await stream.FlushAsync(cancellationToken);
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
