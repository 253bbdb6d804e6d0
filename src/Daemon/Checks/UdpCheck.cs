using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>Critical when a datagram is refused. Most servers answer nothing to an empty one, so silence is passing.</summary>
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
            // Nobody objected.
        }
        catch (DialException fault)
        {
            Publish(CheckStatus.Critical, fault.Message);
            return;
        }
        catch (SocketException fault) when (fault.SocketErrorCode != SocketError.MessageSize)
        {
            Publish(CheckStatus.Critical, $"dial udp {Type.Udp}: {Dialer.Describe(fault.SocketErrorCode)}");
            return;
        }

        if (!Stopped) Publish(CheckStatus.Passing, $"UDP connect {Type.Udp}: Success");
    }
}
