using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Extensions;

/// <summary>Finds out how clients can reach the application's listeners.</summary>
internal static class Reachability
{
    private static readonly TimeSpan s_portTimeout = TimeSpan.FromSeconds(2);

    /// <summary>An own listener always responds, but its first handshake can take seconds while the application starts.</summary>
    private static readonly TimeSpan s_handshakeTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns the local address that leads to an agent on another host or network, or null if the agent is on this one.</summary>
    /// <exception cref="SocketException">The agent's name cannot be resolved, or there is no route to it.</exception>
    public static async Task<(IPAddress Local, IPAddress Agent)?> FindRouteAsync(AgentSettings agent, CancellationToken cancellation)
    {
        if (agent.SocketPath is not null) return null;
        IPAddress remote = (await Dns.GetHostAddressesAsync(agent.Address.IdnHost, cancellation).ConfigureAwait(false))
            .MinBy(static address => address.AddressFamily != AddressFamily.InterNetwork)!;

        // Connecting a UDP socket selects the route, and sends nothing.
        using var socket = new Socket(remote.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        await socket.ConnectAsync(remote, agent.Address.Port, cancellation).ConfigureAwait(false);
        IPAddress local = ((IPEndPoint)socket.LocalEndPoint!).Address;
        return IPAddress.IsLoopback(remote) || local.Equals(remote) ? null : (local, remote);
    }

    /// <summary>Returns whether a port accepts connections, as the port does that a container has published on its host.</summary>
    public static Task<bool> IsOpenAsync(IPEndPoint endPoint, CancellationToken cancellation) =>
        ProbeAsync(endPoint, s_portTimeout, static (_, _) => Task.FromResult(true), cancellation);

    /// <summary>Returns whether the certificate of an own listener is valid for localhost, but not for the service's name.</summary>
    public static Task<bool> HasLocalhostCertificateAsync(IPEndPoint listener, string service, CancellationToken cancellation) =>
        ProbeAsync(listener, s_handshakeTimeout, async (stream, timeout) =>
        {
            bool isForLocalhost = false;
            using var tls = new SslStream(stream, leaveInnerStreamOpen: true, (_, certificate, _, errors) =>
            {
                isForLocalhost = errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
                    && certificate is X509Certificate2 own && own.MatchesHostname(InstanceEndpoints.Localhost);
                return certificate is not null;
            });
            await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = service }, timeout).ConfigureAwait(false);
            return isForLocalhost;
        }, cancellation);

    /// <returns>False if the connection or the check fails.</returns>
    private static async Task<bool> ProbeAsync(
        IPEndPoint endPoint, TimeSpan limit, Func<Stream, CancellationToken, Task<bool>> check, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(limit);
        using var client = new TcpClient(endPoint.AddressFamily);
        try
        {
            await client.ConnectAsync(endPoint, timeout.Token).ConfigureAwait(false);
            return await check(client.GetStream(), timeout.Token).ConfigureAwait(false);
        }
        catch (Exception ex) when (ex is SocketException or IOException or AuthenticationException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return false;
        }
    }
}
