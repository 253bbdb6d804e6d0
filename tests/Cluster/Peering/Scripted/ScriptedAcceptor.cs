using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json.Nodes;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>
/// Plays a Consul 1.16 cluster in the datacenter <c>dc-east</c>, which has generated a peering token. Like Consul's servers, its servers
/// select no ALPN protocol, and only the leader accepts streams.
/// </summary>
internal sealed class ScriptedAcceptor(VirtualCluster cluster) : IAsyncDisposable
{
    private readonly List<KestrelServer> _servers = [];
    private readonly ConcurrentDictionary<EndPoint, ITcpSocket> _connections = new();
    private readonly ConcurrentQueue<ScriptedStream> _streams = new();
    private string? _establishmentSecret;
    private int _takenStreams;

    public ScriptedCa Ca { get; set; } = new(RecordedClusters.EastTrustDomain);

    public string PeeringId { get; set; } = $"{Guid.NewGuid()}";

    /// <summary>The stream secret of the latest exchange.</summary>
    public string Secret { get; private set; } = "";

    /// <summary>The address of the server that accepts streams. The first server is the leader at first.</summary>
    public string Leader { get; set; } = "";

    /// <summary>Whether the leader closes the connection of every new stream.</summary>
    public bool DropsStreams { get; set; }

    public ConcurrentQueue<(string ServerName, bool OffersHttp2)> Handshakes { get; } = new();

    public ConcurrentQueue<(string Address, JsonObject Request)> Exchanges { get; } = new();

    /// <summary>The address of a follower for each stream that it has rejected.</summary>
    public ConcurrentQueue<string> Redirects { get; } = new();

    /// <summary>Starts a server, and returns its address.</summary>
    public async Task<string> AddServerAsync()
    {
        var address = new IPEndPoint(new IPAddress([10, 0, 1, (byte)(_servers.Count + 1)]), PeeredServer.TlsPort);
        var server = new MemoryHttpServer(cluster.Network.AddHost(address.Address, cluster.Time), HandshakeAsync);
        _servers.Add(await server.StartAsync(address, new Application(context => ServeAsync(context, $"{address}")), HttpProtocols.Http2));
        if (_servers.Count == 1) Leader = $"{address}";
        return $"{address}";
    }

    /// <summary>Returns a token with a new establishment secret.</summary>
    public ScriptedToken CreateToken(params string[] addresses) =>
        new([Ca.Pem], addresses, Ca.ServerName, PeeringId, _establishmentSecret = $"{Guid.NewGuid()}");

    /// <summary>Waits for the agent's next stream, and checks that it starts with Open and the current secret.</summary>
    public async Task<ScriptedStream> AcceptAsync()
    {
        await cluster.UntilAsync(() => Task.FromResult(_streams.Count > _takenStreams), "the agent to open a stream");
        ScriptedStream stream = _streams.ElementAt(_takenStreams++);
        await cluster.SettleAsync();
        JsonAssert.Equal(
            new { Open = new { PeerID = PeeringId, StreamSecretID = Secret, Remote = new { Datacenter = "dc-west" } } },
            stream.Received.First().Json);
        return stream;
    }

    /// <summary>Ends a call with status 9. The detail has the leader's Raft address, which a dialer cannot use.</summary>
    public void RejectAsFollower(PeerCall call, string message = "node is not a leader anymore; cannot continue streaming") =>
        ((IncomingPeerCall)call).Finish(9, message, new
        {
            TypeURL = PeerWire.TypePrefix + "peerstream.LeaderAddress",
            Value = new { Address = $"{IPEndPoint.Parse(Leader).Address}:8300" },
        });

    public async ValueTask DisposeAsync()
    {
        foreach (ScriptedStream stream in _streams) stream.Dispose();
        foreach (KestrelServer server in _servers)
        {
            await server.StopAsync(new CancellationToken(canceled: true));
            server.Dispose();
        }
    }

    private async Task<Stream?> HandshakeAsync(ITcpSocket socket)
    {
        var tls = new SslStream(socket.OpenStream());
        try
        {
            byte[] hello = new byte[4096];
            await socket.ReceiveAsync(hello, SocketFlags.Peek);
            await tls.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions { ServerCertificateContext = Ca.Server, AllowTlsResume = false });
            Handshakes.Enqueue((tls.TargetHostName, hello.AsSpan().IndexOf("\u0002h2"u8) >= 0));
            _connections[socket.RemoteEndPoint] = socket;
            return tls;
        }
        catch (Exception ex) when (ex is AuthenticationException or IOException)
        {
            // The dialer has rejected the certificate.
            await tls.DisposeAsync();
            return null;
        }
    }

    private async Task ServeAsync(HttpContext context, string address)
    {
        var call = new IncomingPeerCall(
            context, _connections[new IPEndPoint(context.Connection.RemoteIpAddress!, context.Connection.RemotePort)]);
        if (context.Request.Path == PeerWire.ExchangeMethod)
        {
            await ExchangeAsync(call, address);
        }
        else if (context.Request.Path != PeerWire.StreamMethod)
        {
            call.Finish(7, "invalid permissions to the specified endpoint");
        }
        else if (address != Leader)
        {
            Redirects.Enqueue(address);
            RejectAsFollower(call, "cannot establish a peering stream on a follower node");
        }
        else if (DropsStreams)
        {
            call.Dispose();
        }
        else
        {
            _streams.Enqueue(new ScriptedStream(call, cluster.Time).StartReading());
        }

        await call.RespondAsync();
    }

    private async Task ExchangeAsync(IncomingPeerCall call, string address)
    {
        JsonObject request = PeerWire.Decode("ExchangeSecretRequest", await call.ReceiveAsync() ?? []);
        Exchanges.Enqueue((address, request));
        if ((string?)request["PeerID"] != PeeringId || ((string?)request["EstablishmentSecret"] ?? "") != _establishmentSecret)
        {
            call.Finish(7, "invalid peering establishment secret");
            return;
        }

        (_establishmentSecret, Secret) = (null, $"{Guid.NewGuid()}");
        call.Send(PeerWire.Encode("ExchangeSecretResponse", new { StreamSecret = Secret }));
        call.Finish();
    }

    private sealed class Application(Func<HttpContext, Task> serve) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

        public Task ProcessRequestAsync(HttpContext context) => serve(context);

        public void DisposeContext(HttpContext context, Exception? exception)
        {
        }
    }
}
