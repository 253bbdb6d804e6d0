using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Transport;

public sealed class TcpDialerTests
{
    [Theory]
    [InlineData(ProtocolMode.Rpc)]
    [InlineData(ProtocolMode.Raft)]
    [InlineData(ProtocolMode.Multiplexed)]
    [InlineData(ProtocolMode.Snapshot)]
    [InlineData(ProtocolMode.Grpc)]
    public async Task A_plaintext_dial_sends_its_mode_byte(ProtocolMode mode)
    {
        await using var port = new TestPort();
        DialResult result = await new TcpDialer(source: IPAddress.Loopback, pool: port.Pool).DialAsync(port.EndPoint, "dc1", mode);
        Assert.True(result.Succeeded, result.Error);
        (ProtocolMode seen, TcpConnection far) = await port.Handlers.NextAsync();
        Assert.Equal(mode, seen);
        Assert.Equal(result.Connection.LocalEndPoint, far.RemoteEndPoint);
        Assert.Null(result.Connection.Tls);
        await result.Connection.DisposeAsync();
    }

    [Fact]
    public async Task A_refused_dial_returns_an_error()
    {
        IPEndPoint unused = Loopback.ClosedPort();
        DialResult result = await new TcpDialer().DialAsync(unused, "dc1", ProtocolMode.Multiplexed);
        Assert.False(result.Succeeded);
        Assert.Equal($"dial tcp {unused}: connect: connection refused", result.Error);
    }

    [Fact]
    public async Task A_nonlocal_source_address_returns_an_error()
    {
        await using var port = new TestPort();
        DialResult result = await new TcpDialer(source: IPAddress.Parse("192.0.2.1")).DialAsync(port.EndPoint, "dc1", ProtocolMode.Rpc);
        Assert.Equal($"dial tcp 192.0.2.1:0->{port.EndPoint}: bind: cannot assign requested address", result.Error);
    }

    [Fact]
    public async Task A_refused_dial_names_its_source()
    {
        IPEndPoint unused = Loopback.ClosedPort();
        DialResult result = await new TcpDialer(source: IPAddress.Loopback).DialAsync(unused, "dc1", ProtocolMode.Multiplexed);
        Assert.Equal($"dial tcp 127.0.0.1:0->{unused}: connect: connection refused", result.Error);
    }

    [Fact]
    public async Task A_connect_without_a_response_times_out()
    {
        // With a full backlog, the kernel drops new connections like a firewall.
        using var full = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        full.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        full.Listen(0);
        var endPoint = (IPEndPoint)full.LocalEndPoint!;
        var dialer = new TcpDialer { Timeout = TimeSpan.FromMilliseconds(150) };
        var open = new List<TcpConnection>();
        DialResult result;
        while ((result = await dialer.DialAsync(endPoint, "dc1", ProtocolMode.Rpc)).Succeeded) open.Add(result.Connection);
        Assert.Equal($"dial tcp {endPoint}: i/o timeout", result.Error);
        foreach (TcpConnection connection in open) await connection.DisposeAsync();
    }

    [Fact]
    public async Task A_canceled_dial_returns_an_error()
    {
        await using var port = new TestPort();
        DialResult result = await new TcpDialer().DialAsync(port.EndPoint, "dc1", ProtocolMode.Rpc, new CancellationToken(canceled: true));
        Assert.Equal($"dial tcp {port.EndPoint}: operation was canceled", result.Error);
    }

    [Fact]
    public async Task A_stalled_tls_handshake_times_out()
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server();
        using TlsFiles files = TlsFiles.With(ca, certificate);
        using var silent = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        silent.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        silent.Listen();
        var dialer = new TcpDialer(files.Load(static s => s with { VerifyOutgoing = true })) { Timeout = TimeSpan.FromMilliseconds(100) };
        DialResult result = await dialer.DialAsync((IPEndPoint)silent.LocalEndPoint!, "dc1", ProtocolMode.Rpc);
        Assert.Equal($"dial tcp {silent.LocalEndPoint}: i/o timeout", result.Error);
    }

    [Fact]
    public async Task A_tls_dial_to_a_plaintext_server_returns_an_error()
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server();
        using TlsFiles files = TlsFiles.With(ca, certificate);
        await using var port = new TestPort();
        DialResult result = await new TcpDialer(files.Load(static s => s with { VerifyOutgoing = true })).DialAsync(port.EndPoint, "dc1", ProtocolMode.Rpc);
        Assert.False(result.Succeeded);
        Assert.StartsWith("tls: ", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, false, "any")]
    [InlineData(true, false, "any")]
    [InlineData(true, true, "server.dc1.consul")]
    public async Task A_tls_dial_verifies_the_server_as_configured(bool outgoing, bool hostname, string name)
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Issue("some", [name]);
        using TlsFiles files = TlsFiles.With(ca, certificate);
        TlsSource server = files.Load(static s => s with { VerifyIncoming = true });
        await using var port = new TestPort(server);
        TlsSource client = files.Load(s => s with { VerifyOutgoing = outgoing, VerifyServerHostname = hostname });
        ProtocolMode mode = outgoing ? ProtocolMode.Multiplexed : ProtocolMode.TlsInsecure;
        DialResult result = await new TcpDialer(client, pool: port.Pool).DialAsync(port.EndPoint, "dc1", mode);
        Assert.True(result.Succeeded, result.Error);
        (ProtocolMode seen, TcpConnection far) = await port.Handlers.NextAsync();
        Assert.Equal(mode, seen);
        Assert.Equal(outgoing, result.Connection.Tls!.PeerVerified);
        Assert.Equal(outgoing ? certificate.Thumbprint : null, far.Tls!.PeerCertificate?.Thumbprint);
        await result.Connection.DisposeAsync();
    }

    [Theory]
    [InlineData("dc2", "x509: certificate is valid for server.dc1.consul, localhost, not server.dc2.consul")]
    [InlineData("no names", "x509: certificate is not valid for any names, but wanted to match server.dc1.consul")]
    [InlineData("stranger", "x509: certificate signed by unknown authority")]
    [InlineData("expired", "x509: certificate has expired or is not yet valid")]
    [InlineData("client only", "x509: certificate specifies an incompatible key usage")]
    public async Task An_invalid_server_certificate_returns_an_error(string which, string reason)
    {
        using var ca = new TestCa();
        using var stranger = new TestCa("Other CA");
        using X509Certificate2 shown = which switch
        {
            "stranger" => stranger.Server(),
            "expired" => ca.Issue("s", ["server.dc1.consul"], fromDays: -5, toDays: -1),
            "client only" => ca.Issue("s", ["server.dc1.consul"], serverUse: false),

            // Hostname verification ignores the common name.
            "no names" => ca.Issue("server.dc1.consul", []),
            _ => ca.Server(),
        };
        using TlsFiles theirs = TlsFiles.With(ca, shown);
        await using var port = new TestPort(theirs.Load());
        using X509Certificate2 own = ca.Client();
        using TlsFiles ours = TlsFiles.With(ca, own);
        var dialer = new TcpDialer(ours.Load(static s => s with { VerifyServerHostname = true }));
        DialResult result = await dialer.DialAsync(port.EndPoint, which == "dc2" ? "dc2" : "dc1", ProtocolMode.Multiplexed);
        Assert.Equal(reason, result.Error);
    }

    [Fact]
    public async Task An_insecure_tls_dial_needs_no_certificates()
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server();
        using TlsFiles files = TlsFiles.With(ca, certificate);
        await using var port = new TestPort(files.Load(static s => s with { VerifyIncoming = true }));
        DialResult result = await new TcpDialer().DialAsync(port.EndPoint, "dc1", ProtocolMode.TlsInsecure);
        Assert.True(result.Succeeded, result.Error);
        Assert.Equal(ProtocolMode.TlsInsecure, (await port.Handlers.NextAsync()).Mode);
        await result.Connection.DisposeAsync();
    }
}
