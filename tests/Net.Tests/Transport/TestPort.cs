using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Transport;

/// <summary>A server port on loopback. Disposal checks that no blocks, connections or limiter counts leaked.</summary>
internal sealed class TestPort : IAsyncDisposable
{
    public TestPort(
        TlsSource? tls = null, int limit = 0, IProtocolHandlers? handlers = null, TimeSpan? handshake = null, OpenFiles? files = null,
        TimeProvider? time = null, IPAddress? serverAddress = null)
    {
        Timers = new TimerWheel(time);
        Limiter = new ConnectionLimiter(limit);
        Switch = new ProtocolSwitch(handlers ?? Handlers, tls, Timers, Logger, Pool)
        {
            HandshakeTimeout = handshake ?? Until.Deadline,
            Files = files ?? OpenFiles.OfProcess,
            IsServerAddress = address => address.Equals(serverAddress),
            Handshakes = new HandshakeQueue(maxThreads: 1, waitingMax: 1000, TimeProvider.System),
        };
        Acceptor = TcpAcceptor.Listen(new IPEndPoint(IPAddress.Loopback, 0), Switch, Limiter, Logger, files: files);
    }

    public PinnedBlockPool Pool { get; } = new(PinnedBlockPool.LargeBlock, 8);

    public TimerWheel Timers { get; }

    public RecordingHandlers Handlers { get; } = new();

    public RecordingLogger Logger { get; } = new();

    public ConnectionLimiter Limiter { get; }

    public ProtocolSwitch Switch { get; }

    public TcpAcceptor Acceptor { get; }

    public IPEndPoint EndPoint => Acceptor.LocalEndPoint;

    public Task<Socket> ConnectAsync(params byte[] first) => ConnectAsync(source: null, first);

    public async Task<Socket> ConnectAsync(IPAddress? source, byte[] first)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        if (source is not null) socket.Bind(new IPEndPoint(source, 0));
        await socket.ConnectAsync(EndPoint);
        if (first.Length > 0) await socket.SendAsync(first);
        return socket;
    }

    /// <summary>Connects, sends the TLS mode byte if given, and performs a handshake without verifying the server.</summary>
    public async Task<SslStream> ConnectTlsAsync(byte? first = 3, X509Certificate2? certificate = null, params string[] alpn) =>
        await AuthenticateAsync(await ConnectAsync(first is { } announce ? [announce] : []), certificate, alpn);

    /// <summary>Performs a handshake without verifying the server.</summary>
    public static async Task<SslStream> AuthenticateAsync(Socket socket, X509Certificate2? certificate = null, params string[] alpn)
    {
        var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "",
            RemoteCertificateValidationCallback = AnyCertificate,
            ClientCertificateContext = certificate is null ? null : SslStreamCertificateContext.Create(certificate, null, offline: true),
            ApplicationProtocols = alpn.Length == 0 ? null : [.. alpn.Select(static name => new SslApplicationProtocol(name))],
        }).WaitAsync(Until.Deadline);
        return tls;
    }

    /// <summary>Accepts any server certificate, because these tests cover only server-side verification.</summary>
    private static bool AnyCertificate(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        errors != SslPolicyErrors.RemoteCertificateNotAvailable;

    /// <summary>Waits for the server to close the socket and asserts that it sent nothing.</summary>
    public static async Task ClosedAsync(Socket socket)
    {
        try
        {
            byte[] buffer = new byte[1];
            Assert.Equal(0, await socket.ReceiveAsync(buffer.AsMemory()).AsTask().WaitAsync(Until.Deadline));
        }
        catch (SocketException)
        {
            // Closing with unread data causes a reset.
        }
    }

    /// <summary>Waits for the server to close the TLS stream and asserts that it sent nothing.</summary>
    public static async Task ClosedAsync(Stream stream)
    {
        try
        {
            byte[] buffer = new byte[1];
            Assert.Equal(0, await stream.ReadAsync(buffer).AsTask().WaitAsync(Until.Deadline));
        }
        catch (IOException)
        {
            // A reset, or the TLS alert that rejects a certificate.
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Acceptor.DisposeAsync().AsTask().WaitAsync(Until.Deadline);
        Assert.Equal(0, Acceptor.Connections);
        Assert.Equal(0, Switch.Connections);
        Assert.Equal(0, Limiter.Sources);
        Assert.Equal(0, Pool.Outstanding);
        Assert.Equal(0, Timers.Scheduled);
        Timers.Dispose();
    }
}
