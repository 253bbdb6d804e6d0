using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Grpc;

/// <summary>The gRPC ports that the agent reports for xDS; -1 for a port that is closed.</summary>
internal readonly record struct OpenGrpcPorts(int Plaintext, int Tls)
{
    public static OpenGrpcPorts None { get; } = new(-1, -1);
}

/// <summary>
/// An agent's public gRPC ports. A port that cannot be opened stays closed with a warning: configurations name these ports for tools that
/// the cluster may not use, and several agents on one host share their defaults. Started once, disposed once.
/// </summary>
internal sealed class GrpcPorts(AgentConfig config, GrpcHost host, TimerWheel timers, ILogger logger) : IAsyncDisposable
{
    /// <summary>The lowest default connection limit per client address. All proxies on a host may connect from the same address.</summary>
    internal const int ConnectionLimitMin = 4096;

    /// <summary>The limit of concurrent streams per connection, as in Consul.</summary>
    internal const int StreamsMax = 2048;

    /// <summary>A dialer needs one stream per connection, and has not authenticated itself when it opens it.</summary>
    private const int PeerStreamsMax = 8;

    private static readonly GrpcStatus s_unverified = new(
        GrpcCode.Unauthenticated,
        "this method needs a client certificate from the agents' CA, because verify_incoming is set and ACLs do not deny by default; "
        + "present one, or open the port explicitly with ports.grpc_tls");

    private readonly ConnectionLimiter _limiter = new(GetConnectionLimit(config));
    private readonly List<TcpAcceptor> _acceptors = [];
    private readonly List<KeyValuePair<string, string>> _tags = [];
    private readonly ConcurrentDictionary<TcpConnection, bool> _connections = new();
    private readonly ConcurrentDictionary<Task, bool> _peerConnections = new();
    private TlsSource? _tls;

    /// <summary>The methods of both ports. They include those that <see cref="GrpcHost.Public"/> has at construction.</summary>
    public GrpcRouter Methods { get; } = host.Public.Copy();

    public INetwork Network { get; init; } = SystemNetwork.Instance;

    /// <summary>Null unless this agent is a server that accepts cluster peers.</summary>
    public IPeerListener? Peers { get; init; }

    public OpenGrpcPorts Open { get; private set; } = OpenGrpcPorts.None;

    /// <summary>The gossip tags with which a server announces its open TCP ports.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Tags => _tags;

    /// <summary>Whether signing and xDS need a client certificate on the TLS port, while its other methods do not. Is reloaded.</summary>
    private bool RestrictsMethods => _tls is { Settings.RequestsHttpsCertificate: true };

    private GrpcRouter UnverifiedMethods => field ??= Methods.DenyRestricted(s_unverified);

    /// <param name="tls">Null if the TLS settings are missing or unusable.</param>
    public void Start(TlsSource? tls)
    {
        _tls = tls;
        (PortConfig ports, AddressConfig addresses) = (config.Ports, config.Addresses);
        Func<TlsHandshake>? handshake = tls is { HasCertificate: true } ? tls.ForHttps : null;
        if (!config.EncryptsGrpcPort)
        {
            Open = new OpenGrpcPorts(
                Listen("ports.grpc", ports.Grpc, addresses.Grpc, ServerTags.GrpcPortTag, CreateServer(handshake: null)),
                ListenTls(handshake));
        }
        else if (handshake is not null)
        {
            // Servers announce this port as plaintext, so they also accept plaintext, but do not serve xDS over it.
            SingleProtocolServer server = CreateServer(handshake, allowsPlaintext: config.Server.Enabled);
            Open = Open with { Tls = Listen("ports.grpc", ports.Grpc, addresses.Grpc, ServerTags.GrpcPortTag, server) };
        }

        if (Open.Plaintext > 0) WarnIfExposed("ports.grpc", addresses.Grpc);
        // Tools prefer the TLS port if both are reported, and give Envoy no client certificate.
        if (RestrictsMethods && Open.Plaintext > 0) Open = Open with { Tls = -1 };
        if (Open.Tls <= 0 || RestrictsMethods) return;
        if (config.Tls.VerifyIncomingGrpc) GrpcLog.NeedsClientCertificates(logger, Open.Tls);
        else if (config.EncryptsGrpcPort) WarnIfExposed("ports.grpc", addresses.Grpc);
        else WarnIfExposed("ports.grpc_tls", addresses.GrpcTls);
    }

    /// <summary>Applies the reloadable settings. Existing connections stay open.</summary>
    public void Reload(AgentConfig reloaded) => _limiter.Limit = GetConnectionLimit(reloaded);

    /// <summary>
    /// Closes the connections, except those of cluster peers, so that dataplanes select another server. The ports stay open: a dataplane
    /// also redials its old server, and if that fails, it counts the error against the next server and lengthens its backoff.
    /// </summary>
    public void CloseConnections()
    {
        foreach (TcpConnection connection in _connections.Keys) connection.Abort(CloseReason.LocalClose);
    }

    /// <summary>
    /// Waits until the cluster peers have closed their connections, which they do once they have the status of their streams. Consul
    /// ignores the leader that a status names, and tries the servers in turn. If it reaches this stopped server first, it still waits up to
    /// 64 s, because it never resets its count of failures. Only a leadership transfer well before the stop avoids that.
    /// </summary>
    public async Task WaitForPeersAsync(TimeSpan limit) =>
        await Task.WhenAll(_peerConnections.Keys).WaitAtMostAsync(limit, timers.Time, CancellationToken.None);

    /// <summary>Closes the ports and their connections, which ends all streams.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (TcpAcceptor acceptor in _acceptors) await acceptor.DisposeAsync();
    }

    private static int GetConnectionLimit(AgentConfig config) => config.Limits.GrpcMaxConnectionsPerClient
        ?? (config.Limits.RpcMaxConnectionsPerClient is > 0 and int limit ? Math.Max(limit, ConnectionLimitMin) : 0);

    /// <summary>A server issues any service's certificate to the callers of a port that verifies no client, unless ACLs deny it.</summary>
    private void WarnIfExposed(string key, IEnumerable<ListenAddress> addresses)
    {
        if (config is not { Server.Enabled: true, Connect.Enabled: true, Acl.AppliedPolicy: "allow" }) return;
        foreach (ListenAddress address in addresses)
        {
            if (address.EndPoint is { } endPoint && !IPAddress.IsLoopback(endPoint.Address)) GrpcLog.ExposesKeys(logger, key, address);
        }
    }

    private SingleProtocolServer CreateServer(Func<TlsHandshake>? handshake, bool allowsPlaintext = false) => new(
        connection => ServeAsync(connection, allowsPlaintext && connection.Tls is null ? host.Public : SelectMethods(connection)),
        handshake, config.Limits.RpcHandshakeTimeout, timers, logger)
    {
        AllowsPlaintext = allowsPlaintext,
    };

    private GrpcRouter SelectMethods(TcpConnection connection) =>
        RestrictsMethods && connection.Tls is { PeerVerified: false } ? UnverifiedMethods : Methods;

    private async Task ServeAsync(TcpConnection connection, GrpcRouter methods)
    {
        _connections[connection] = true;
        try
        {
            await host.ServeAsync(connection, methods, StreamsMax);
        }
        finally
        {
            _connections.TryRemove(connection, out _);
        }
    }

    private async Task ServePeerAsync(TcpConnection connection, GrpcRouter methods)
    {
        Task serving = host.ServeAsync(connection, methods, PeerStreamsMax, keepAlive: Http2KeepAlive.ForPeers);
        _peerConnections[serving] = true;
        try
        {
            await serving;
        }
        finally
        {
            _peerConnections.TryRemove(serving, out _);
        }
    }

    /// <summary>Opens the TLS port. Without a certificate of its own, it serves only cluster peers.</summary>
    /// <returns>The port if it serves xDS, or -1.</returns>
    private int ListenTls(Func<TlsHandshake>? handshake)
    {
        if (handshake is null && Peers is null) return -1;
        SingleProtocolServer server = Peers is null ? CreateServer(handshake) : CreateSharedServer(Peers, handshake);
        // Most servers have no peerings, so a default port that is in use is no reason for a warning.
        LogLevel level = handshake is null && config.Ports.GrpcTlsIsDefault ? LogLevel.Information : LogLevel.Warning;
        int port = Listen("ports.grpc_tls", config.Ports.GrpcTls, config.Addresses.GrpcTls, ServerTags.GrpcTlsPortTag, server, level);
        if (handshake is not null) return port;
        if (port > 0) _tags.Add(new(ServerTags.PeersOnlyTag, "1"));
        return -1;
    }

    /// <summary>The SNI selects both the certificate and the methods, so a peer's handshake never leads to the other methods.</summary>
    private SingleProtocolServer CreateSharedServer(IPeerListener peers, Func<TlsHandshake>? handshake)
    {
        return new SingleProtocolServer(
            connection => IsOfPeer(connection.Tls!.SelectedName)
                ? ServePeerAsync(connection, peers.Methods)
                : ServeAsync(connection, SelectMethods(connection)),
            () => new TlsHandshake(name => IsOfPeer(name) ? peers.CreateHandshakeAsync(name) : new(handshake!())),
            config.Limits.RpcHandshakeTimeout, timers, logger);

        bool IsOfPeer(string name) => handshake is null || peers.Serves(name);
    }

    /// <returns>The port, or -1 if none of its addresses is open.</returns>
    private int Listen(
        string key, int port, IReadOnlyList<ListenAddress> addresses, string tag, SingleProtocolServer server,
        LogLevel failureLevel = LogLevel.Warning)
    {
        List<ListenAddress> open =
            [.. config.Addresses.GetClientListeners(addresses).Where(address => TryListen(key, address, server, failureLevel))];
        if (open.Exists(static address => address.EndPoint is not null)) _tags.Add(new(tag, port.ToString(CultureInfo.InvariantCulture)));
        return open.Count > 0 ? port : -1;
    }

    private bool TryListen(string key, ListenAddress address, SingleProtocolServer server, LogLevel failureLevel)
    {
        TcpAcceptor? acceptor = null;
        try
        {
            if (address.UnixPath is not { } path)
            {
                acceptor = TcpAcceptor.Listen(address.EndPoint!, server, _limiter, logger, ConnectionUse.Client, Network);
            }
            else
            {
                UnixSocketConfig sockets = config.Http.UnixSockets;
                if (UnixSocketFile.Remove(path)) GrpcLog.ReplacedSocket(logger, path);
                acceptor = TcpAcceptor.Listen(new UnixDomainSocketEndPoint(path), server, _limiter, logger, ConnectionUse.Client);
                UnixSocketFile.Apply(path, sockets.Mode, sockets.User, sockets.Group);
            }

            GrpcLog.Started(logger, address, address.UnixPath is null ? "tcp" : "unix");
            return true;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException or ArgumentException)
        {
            acceptor?.Stop();
            GrpcLog.Closed(logger, failureLevel, key, ex.Message);
            return false;
        }
        finally
        {
            if (acceptor is not null) _acceptors.Add(acceptor);
        }
    }
}
