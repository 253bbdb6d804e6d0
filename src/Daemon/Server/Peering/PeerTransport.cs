using System.Net;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.Names;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>Opens a TLS connection to a peer's server, directly or through <c>HTTPS_PROXY</c>.</summary>
internal sealed class PeerTransport(PeerContext context, Func<TlsHandshake> createHandshake, CancellationToken cancellation)
{
    /// <summary>The timeout for resolving a name, for connecting, and for the TLS handshake.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    /// <summary>If the proxy fails, the peer is dialed directly, because the variable may be meant for other destinations.</summary>
    public async ValueTask<DialResult> DialAsync(string host, int port, ProxySettings proxies)
    {
        if (proxies.For("https", host, port) is not { } proxy) return await ConnectAsync(host, port, openTunnel: null);
        var route = new Route(host, port, proxy, IsTunnel: true);
        DialResult proxied = await ConnectAsync(proxy.HostName, proxy.Port, (stream, deadline) => OpenTunnelAsync(stream, route, deadline));
        if (proxied.Connection is not null) return proxied;

        DialResult direct = await ConnectAsync(host, port, openTunnel: null);
        return direct.Connection is not null ? direct : new DialResult(null, $"{direct.Error}; through HTTPS_PROXY: {proxied.Error}");
    }

    private static async Task<string?> OpenTunnelAsync(Stream stream, Route route, CancellationToken deadline)
    {
        // As in Consul, the connection to the proxy has no TLS of its own.
        if (route.Proxy is { Scheme: "https", Credentials: not null }) return "the proxy's password would be sent without TLS; use http://";
        try
        {
            await (route.Proxy!.Scheme == "socks5"
                ? Tunnel.OpenSocksAsync(stream, route, deadline) : Tunnel.OpenAsync(stream, route, "consul-fast", deadline));
            return null;
        }
        catch (DialException ex)
        {
            return "the proxy rejected the connection: " + ex.Message;
        }
    }

    private async ValueTask<DialResult> ConnectAsync(string host, int port, Func<Stream, CancellationToken, Task<string?>>? openTunnel)
    {
        NameLookupResult found = await ResolveAsync(host);
        var result = new DialResult(null, found.Error ?? "operation was canceled");

        // The OS chooses the source address, because the route to a peer may use another interface than the cluster does.
        var tcp = new TcpDialer { Network = context.Server.Agent.Network, Timeout = s_timeout };

        // A name of several servers must not always lead to the same follower.
        foreach (IPAddress ip in found.Addresses.Shuffle().TakeWhile(_ => !cancellation.IsCancellationRequested))
        {
            result = await tcp.DialTlsAsync(new IPEndPoint(ip, port), createHandshake(), openTunnel, cancellation);
            if (result.Connection is not null) break;
        }

        return result;
    }

    private async ValueTask<NameLookupResult> ResolveAsync(string host)
    {
        using var timeout = new TimeoutSource(s_timeout, context.Time, cancellation);
        try
        {
            return await NameResolver.Peers.ResolveAsync(host, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            return new NameLookupResult([], $"lookup {host}: {TlsHandshake.TimedOut}");
        }
    }
}
