using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A raw connection to an RPC port.</summary>
internal sealed class RpcPeer : IAsyncDisposable
{
    private readonly Socket _socket;
    private uint _nextStream = 1;

    private RpcPeer(Socket socket)
    {
        _socket = socket;
        Stream = new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>The plaintext or TLS stream.</summary>
    public Stream Stream { get; private set; }

    /// <summary>Connects and sends the initial bytes.</summary>
    public static Task<RpcPeer> ConnectAsync(int port, params byte[] first) => ConnectAsync(source: null, port, first);

    /// <param name="source">The source address; null lets the OS choose.</param>
    public static async Task<RpcPeer> ConnectAsync(IPAddress? source, int port, params byte[] first)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (source is not null) socket.Bind(new IPEndPoint(source, 0));
            await socket.ConnectAsync("127.0.0.1", port);
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        var peer = new RpcPeer(socket);
        if (first.Length > 0) await peer.SendAsync(first);
        return peer;
    }

    /// <summary>Performs a TLS handshake with an optional client certificate. Accepts any server certificate and returns it.</summary>
    public async Task<X509Certificate2> UpgradeAsync(X509Certificate2? certificate, string? alpn = null, TimeSpan? deadline = null)
    {
        var tls = new SslStream(Stream);
        Stream = tls;
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "",
            ClientCertificateContext = certificate is null ? null : SslStreamCertificateContext.Create(certificate, null, offline: true),
            ApplicationProtocols = alpn is null ? null : [new SslApplicationProtocol(alpn)],
            RemoteCertificateValidationCallback = static (_, shown, _, _) => shown is not null,
        }).WaitAsync(deadline ?? Until.Deadline);
        return (X509Certificate2)tls.RemoteCertificate!;
    }

    public Task SendAsync(byte[] bytes) => Stream.WriteAsync(bytes).AsTask().WaitAsync(Until.Deadline);

    /// <summary>Sends a ping on a plain connection or a new yamux stream, and compares the reply byte for byte.</summary>
    public async Task PingAsync(bool multiplexed = true)
    {
        byte[] response = multiplexed ? await CallOnNewStreamAsync(RpcBytes.Ping, RpcBytes.Pong.Length) : await CallAsync();
        Assert.Equal(RpcBytes.Pong, response);

        async Task<byte[]> CallAsync()
        {
            await SendAsync(RpcBytes.Ping);
            return await ReadAsync(RpcBytes.Pong.Length);
        }
    }

    /// <summary>Reads exactly the given number of bytes; fails on EOF.</summary>
    public async Task<byte[]> ReadAsync(int count)
    {
        byte[] bytes = new byte[count];
        await Stream.ReadExactlyAsync(bytes).AsTask().WaitAsync(Until.Deadline);
        return bytes;
    }

    /// <summary>Waits for EOF; fails if any data arrives first.</summary>
    public async Task ExpectSilentEndAsync() => Assert.Equal(0, await Stream.ReadAsync(new byte[1]).AsTask().WaitAsync(Until.Deadline));

    /// <summary>Reads until the text has been received; fails on EOF.</summary>
    public async Task ExpectTextAsync(string text)
    {
        var come = new StringBuilder();
        byte[] buffer = new byte[1024];
        while (!come.ToString().Contains(text, StringComparison.Ordinal))
        {
            int count = await Stream.ReadAsync(buffer).AsTask().WaitAsync(Until.Deadline);
            Assert.True(count > 0, $"ended after: {come}");
            come.Append(Encoding.ASCII.GetString(buffer, 0, count));
        }
    }

    /// <summary>Returns true if the connection is closed or reset before any data arrives.</summary>
    public async Task<bool> EndsAsync()
    {
        try
        {
            return await Stream.ReadAsync(new byte[1]).AsTask().WaitAsync(Until.Deadline) == 0;
        }
        catch (IOException)
        {
            return true;
        }
    }

    /// <summary>Discards incoming data until the connection closes, so that the server's writes do not block.</summary>
    public async Task DrainAsync()
    {
        byte[] buffer = new byte[64 * 1024];
        try
        {
            while (await Stream.ReadAsync(buffer) > 0)
            {
            }
        }
        catch (Exception ended) when (ended is IOException or ObjectDisposedException)
        {
            // Closed by either side.
        }
    }

    /// <summary>Resets the connection instead of closing it gracefully.</summary>
    public void Abort()
    {
        _socket.LingerState = new LingerOption(true, 0);
        _socket.Dispose();
    }

    public ValueTask DisposeAsync() => Stream.DisposeAsync();

    private async Task<byte[]> CallOnNewStreamAsync(byte[] call, int responseLength)
    {
        uint id = _nextStream;
        _nextStream += 2;
        await SendAsync([.. RpcBytes.Frame(RpcBytes.WindowUpdate, RpcBytes.Syn, id), .. RpcBytes.Frame(RpcBytes.Data, 0, id, call)]);
        var response = new List<byte>();
        while (response.Count < responseLength)
        {
            byte[] header = await ReadAsync(RpcBytes.FrameHeader);
            if (header[1] != RpcBytes.Data) continue;
            byte[] data = await ReadAsync(BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(8)));
            if (BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(4)) == id) response.AddRange(data);
        }

        return [.. response];
    }
}
