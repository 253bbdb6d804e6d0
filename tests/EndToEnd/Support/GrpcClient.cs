using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A gRPC client on .NET's HTTP/2 stack, which shares no code with the server. Messages are encoded by hand.</summary>
/// <param name="isRpcPort">Whether to send the RPC port's mode byte first.</param>
internal sealed class GrpcClient(int port, SslClientAuthenticationOptions? tls = null, bool isRpcPort = false) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        UseProxy = false,
        SslOptions = tls,
        ConnectCallback = async (_, cancellation) =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, port, cancellation);
            if (isRpcPort) await socket.SendAsync(new byte[] { 8 }, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        },
    });

    /// <summary>Encodes a length-delimited protobuf field.</summary>
    public static byte[] Field(int number, string text)
    {
        byte[] value = Encoding.UTF8.GetBytes(text);
        byte[] length = value.Length < 128 ? [(byte)value.Length] : [(byte)(value.Length | 0x80), (byte)(value.Length >> 7)];
        return [(byte)((number << 3) | 2), .. length, .. value];
    }

    /// <summary>Returns the next message of a response, or null at its end.</summary>
    public static async Task<byte[]?> NextAsync(HttpResponseMessage response)
    {
        using var deadline = new CancellationTokenSource(Until.Deadline);
        Stream body = await response.Content.ReadAsStreamAsync(deadline.Token);
        byte[] header = new byte[5];
        if (await body.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, deadline.Token) == 0) return null;
        byte[] message = new byte[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1))];
        await body.ReadExactlyAsync(message, deadline.Token);
        return message;
    }

    /// <summary>Returns the status code of a response that has ended.</summary>
    public static string GetStatus(HttpResponseMessage response) =>
        response.Headers.Concat(response.TrailingHeaders).Single(static header => header.Key == "grpc-status").Value.Single();

    /// <param name="method">The path after <c>/hashicorp.consul.</c>.</param>
    public async Task<HttpResponseMessage> StartAsync(string method, byte[] message, params (string Name, string Value)[] metadata)
    {
        byte[] frame = [0, 0, 0, 0, 0, .. message];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        var request = new HttpRequestMessage(HttpMethod.Post, $"{(tls is null ? "http" : "https")}://localhost/hashicorp.consul.{method}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(frame) { Headers = { ContentType = new("application/grpc") } },
        };
        foreach ((string name, string value) in metadata) request.Headers.Add(name, value);
        return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead).WaitAsync(Until.Deadline);
    }

    /// <summary>Calls a unary method, and returns its status code and its reply.</summary>
    public async Task<(string Status, byte[]? Reply)> CallAsync(string method, byte[] message, string token = "")
    {
        using HttpResponseMessage response = await StartAsync(method, message, ("x-consul-token", token));
        byte[]? reply = await NextAsync(response);
        if (reply is not null) Assert.Null(await NextAsync(response));
        return (GetStatus(response), reply);
    }

    public void Dispose() => _http.Dispose();
}
