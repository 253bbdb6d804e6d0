using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>
/// Sends an empty datagram and is critical if it is refused. Most servers do not reply to an empty datagram, so a timeout is passing.
/// </summary>
internal sealed class UdpCheck(CheckEnvironment environment, CheckType type)
    : PeriodicCheck(environment, type, TimeSpan.FromSeconds(10))
{
    protected override async Task ProbeAsync(Deadline deadline)
    {
        try
        {
            if (!Dialer.TrySplit(Type.Udp, out string host, out int port, out string error)) throw new DialException(error);
            IPAddress address = host.Length == 0
                ? IPAddress.Loopback : (await Dialer.ResolveAsync(host, deadline.Token).ConfigureAwait(false))[0];
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            await socket.ConnectAsync(new IPEndPoint(address, port), deadline.Token).ConfigureAwait(false);
            await socket.SendAsync(ReadOnlyMemory<byte>.Empty, deadline.Token).ConfigureAwait(false);
            await socket.ReceiveAsync(new byte[1], deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // A timeout without an error counts as passing.
        }
        catch (DialException ex)
        {
            Publish(CheckStatus.Critical, ex.Message);
            return;
        }
        catch (SocketException ex) when (ex.SocketErrorCode != SocketError.MessageSize)
        {
            Publish(CheckStatus.Critical, $"dial udp {Type.Udp}: {Dialer.Describe(ex.SocketErrorCode)}");
            return;
        }

        if (!Stopped) Publish(CheckStatus.Passing, $"UDP connect {Type.Udp}: Success");
    }
}
