using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Transport;

/// <summary>Tests the order and the timeouts of TLS handshakes on a port whose only handshake thread is busy.</summary>
public sealed class HandshakeAdmissionTests : IAsyncLifetime, IDisposable
{
    private static readonly IPAddress s_serverAddress = IPAddress.Parse("127.0.0.2");
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    /// <summary>The TLS mode byte and the start of a record, after which the server waits for the rest.</summary>
    private static readonly byte[] s_partialHello = [3, 0x16, 3, 1];

    private readonly TestCa _ca = new();
    private readonly FakeTimeProvider _time = new();
    private readonly List<Socket> _sockets = [];
    private readonly X509Certificate2 _certificate;
    private readonly TlsFiles _files;
    private readonly TestPort _port;

    public HandshakeAdmissionTests()
    {
        _certificate = _ca.Server();
        _files = TlsFiles.With(_ca, _certificate);
        _port = new TestPort(_files.Load(), handshake: s_timeout, time: _time, serverAddress: s_serverAddress);
    }

    private HandshakeQueue Queue => _port.Switch.Handshakes;

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync()
    {
        await _port.DisposeAsync();
        Dispose();
    }

    public void Dispose()
    {
        foreach (Socket socket in _sockets) socket.Dispose();
        _files.Dispose();
        _certificate.Dispose();
        _ca.Dispose();
    }

    [Theory]
    [InlineData(ProtocolMode.Raft)]
    [InlineData(ProtocolMode.Multiplexed)]
    public async Task A_server_goes_ahead_of_a_client_that_announces_Raft(ProtocolMode mode)
    {
        Task<SslStream> client;
        using (await OccupiedThread.TakeAsync(Queue))
        {
            client = _port.ConnectTlsAsync(first: null, _certificate, "consul/raft");
            await Until.True(() => Queue.Count == 1);
            await using SslStream server = await TestPort.AuthenticateAsync(await ConnectAsync(s_serverAddress, 3));
            await server.WriteAsync(new[] { (byte)mode });
            (ProtocolMode seen, TcpConnection connection) = await _port.Handlers.NextAsync();
            Assert.Equal((mode, s_serverAddress), (seen, connection.RemoteEndPoint.Address));
            Assert.False(client.IsCompleted);
        }

        await (await client).DisposeAsync();
    }

    [Fact]
    public async Task A_server_address_has_priority_for_a_limited_number_of_connections()
    {
        using OccupiedThread occupied = await OccupiedThread.TakeAsync(Queue);
        for (int i = 0; i < ProtocolSwitch.PriorityPerSourceMax + 2; i++) await ConnectAsync(s_serverAddress, s_partialHello);
        await Until.True(() => Queue.Count == 2 && _port.Timers.Scheduled == ProtocolSwitch.PriorityPerSourceMax);
    }

    [Fact]
    public async Task Waiting_for_admission_does_not_count_towards_the_timeout()
    {
        Task<SslStream> client;
        using (await OccupiedThread.TakeAsync(Queue))
        {
            client = _port.ConnectTlsAsync();
            await Until.True(() => Queue.Count == 1);
            _time.Advance(10 * s_timeout);
        }

        await using SslStream tls = await client;
        await tls.WriteAsync(new[] { (byte)ProtocolMode.Multiplexed });
        Assert.Equal(ProtocolMode.Multiplexed, (await _port.Handlers.NextAsync()).Mode);
    }

    [Fact]
    public async Task The_timeout_adds_up_only_the_waits_for_the_peer()
    {
        Socket socket;
        using (await OccupiedThread.TakeAsync(Queue))
        {
            socket = await ConnectAsync(IPAddress.Loopback, s_partialHello);
            await Until.True(() => Queue.Count == 1);
        }

        await Until.True(() => Queue.Count == 0);
        using (await OccupiedThread.TakeAsync(Queue))
        {
            _time.Advance(s_timeout * 0.6);
            await socket.SendAsync(new byte[] { 1 });
            await Until.True(() => Queue.Count == 1);
            _time.Advance(10 * s_timeout);
        }

        await Until.True(() => _port.Timers.Scheduled == 1, "the deadline continues");
        _time.Advance(s_timeout * 0.6);
        await TestPort.ClosedAsync(socket);
        await Until.True(() => _port.Logger.Lines.Any(static line => line.Contains("reason=handshake timeout")), "logged");
    }

    [Fact]
    public async Task Stalled_peers_do_not_lock_others_out()
    {
        for (int i = 0; i < 5; i++)
        {
            foreach (byte[] first in (byte[][])[[], [3], s_partialHello]) await ConnectAsync(IPAddress.Loopback, first);
        }

        await Until.True(() => _port.Timers.Scheduled == _sockets.Count && Queue.Count == 0);
        await using SslStream tls = await _port.ConnectTlsAsync();
        await tls.WriteAsync(new[] { (byte)ProtocolMode.Rpc });
        Assert.Equal(ProtocolMode.Rpc, (await _port.Handlers.NextAsync()).Mode);
        Assert.Equal(_sockets.Count + 1, _port.Switch.Connections);
    }

    [Fact]
    public async Task A_peer_that_gave_up_while_waiting_is_sent_nothing()
    {
        Task<SslStream> client;
        using (await OccupiedThread.TakeAsync(Queue))
        {
            Socket socket = await ConnectAsync(IPAddress.Loopback, 3);
            client = TestPort.AuthenticateAsync(socket);
            await Until.True(() => Queue.Count == 1);
            socket.Shutdown(SocketShutdown.Send);
        }

        IOException ended = await Assert.ThrowsAsync<IOException>(() => client);
        Assert.Contains("EOF", ended.Message, StringComparison.Ordinal);
    }

    private async Task<Socket> ConnectAsync(IPAddress source, params byte[] first)
    {
        Socket socket = await _port.ConnectAsync(source, first);
        _sockets.Add(socket);
        return socket;
    }
}
