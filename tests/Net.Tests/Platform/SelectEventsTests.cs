using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Platform.Portable;

namespace Consul.Fast.Net.Tests.Platform;

public sealed class SelectEventsTests
{
    private const int DeadlineMs = 60_000;

    [Fact]
    public void Interruptions_are_reported_once()
    {
        using var events = new SelectEvents();
        events.Interrupt();
        events.Interrupt();
        Assert.Equal((1, 0UL), (events.Wait(DeadlineMs), events.EventAt(0).Tag));
        Assert.Equal(0, events.Wait(0));
    }

    [Fact]
    public void Socket_is_reported_until_it_is_closed()
    {
        using var events = new SelectEvents();
        using (var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp))
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            events.Add(socket, 7);
            Assert.Equal(1, events.Wait(DeadlineMs));
            socket.SendTo([1], socket.LocalEndPoint!);
            Assert.Equal((1, 7UL), (events.Wait(DeadlineMs), events.EventAt(0).Tag));
        }

        Assert.Equal(0, events.Wait(0));
    }
}
