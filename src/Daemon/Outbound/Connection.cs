using System.Net.Sockets;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>The target of a check's connection, and how to reach it.</summary>
/// <param name="Proxy">Null for a direct connection.</param>
/// <param name="IsTunnel">Whether to tunnel through the proxy. Otherwise the request is sent to the proxy with an absolute URL.</param>
/// <param name="Tls">Null for no TLS.</param>
/// <param name="Policy">Limits the addresses that are dialed; null for no limit. It cannot limit what a proxy dials.</param>
internal readonly record struct Route(
    string Host, int Port, ProbeUrl? Proxy = null, bool IsTunnel = false, ProbeTls? Tls = null, AddressPolicy? Policy = null);

/// <summary>An open connection to a check's target, either direct or through a proxy, and optionally using TLS.</summary>
internal sealed class Connection : IDisposable
{
    private static readonly TimeSpan DialMax = TimeSpan.FromSeconds(30);

    private readonly string _name;

    private Connection(Socket socket, string name)
    {
        Stream = new NetworkStream(socket, ownsSocket: true);
        _name = name;
    }

    public Stream Stream { get; private set; }

    /// <summary>Opens a connection. Throws <see cref="DialException"/>.</summary>
    public static async Task<Connection> OpenAsync(Route route, Deadline deadline)
    {
        Connection connection = await DialAsync(route, deadline).ConfigureAwait(false);
        try
        {
            await connection.PrepareAsync(route, deadline).ConfigureAwait(false);
            return connection;
        }
        catch (Exception ex)
        {
            connection.Dispose();
            if (ex is DialException or OperationCanceledException) throw;
            throw new DialException(connection.Describe(ex), ex);
        }
    }

    /// <summary>Connects to a Unix socket. Throws <see cref="DialException"/>.</summary>
    public static async Task<Connection> OpenAsync(string path, CancellationToken deadline)
    {
        string name = $"unix {path}";
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), deadline).ConfigureAwait(false);
            return new Connection(socket, name);
        }
        catch (Exception ex) when (ex is SocketException or ArgumentException or OperationCanceledException)
        {
            socket.Dispose();
            string reason = ex switch
            {
                // .NET reports a missing socket file with this error code.
                SocketException { SocketErrorCode: SocketError.AddressNotAvailable } => "connect: no such file or directory",
                SocketException error => $"connect: {Dialer.Describe(error.SocketErrorCode)}",
                ArgumentException => "connect: invalid argument",
                _ => "i/o timeout",
            };
            throw new DialException($"dial {name}: {reason}", ex);
        }
    }

    /// <summary>Describes an error on this connection, using the wording of Consul's errors.</summary>
    public string Describe(Exception ex)
    {
        string reason = ex.Message;
        for (Exception? inner = ex; inner is not null; inner = inner.InnerException)
        {
            if (inner is DialException) return inner.Message;
            if (inner is EndOfStreamException) return "unexpected EOF";
            if (inner is SocketException socket)
            {
                string action = socket.SocketErrorCode == SocketError.Shutdown ? "write" : "read";
                return $"{action} {_name}: {action}: {Dialer.Describe(socket.SocketErrorCode)}";
            }

            reason = inner.Message;
        }

        return ProbeTls.Plain(reason);
    }

    public void Dispose() => Stream.Dispose();

    private static async Task<Connection> DialAsync(Route route, Deadline deadline)
    {
        using Deadline dialling = deadline.Within(DialMax);
        (string host, int port) = route.Proxy is null ? (route.Host, route.Port) : (route.Proxy.HostName, route.Proxy.Port);
        try
        {
            Socket socket = await Dialer.ConnectAsync(host, port, dialling, route.Policy).ConfigureAwait(false);
            return new Connection(socket, $"tcp {socket.LocalEndPoint}->{Dialer.GetRemoteEndPoint(socket)}");
        }
        catch (DialException ex) when (route.Proxy is not null)
        {
            throw new DialException($"proxyconnect tcp: {ex.Message}", ex);
        }
    }

    private async Task PrepareAsync(Route route, Deadline deadline)
    {
        if (route.Proxy is { } proxy)
        {
            if (proxy.Scheme == "https")
            {
                ProbeTls tls = route.Tls ?? new ProbeTls("", SkipVerify: false);
                Stream = await (tls with { Protocol = null }).HandshakeAsync(Stream, proxy.HostName, deadline).ConfigureAwait(false);
            }

            if (proxy.Scheme == "socks5") await Tunnel.OpenSocksAsync(Stream, route, deadline.Token).ConfigureAwait(false);
            else if (route.IsTunnel) await Tunnel.OpenAsync(Stream, route, "Consul Health Check", deadline.Token).ConfigureAwait(false);
        }

        if (route.Tls is not null) Stream = await route.Tls.HandshakeAsync(Stream, route.Host, deadline).ConfigureAwait(false);
    }
}
