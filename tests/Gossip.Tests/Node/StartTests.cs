using System.Net;
using System.Net.Sockets;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Transport;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Gossip.Wire.Packets;
using Consul.Fast.Net.Datagrams;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Gossip.Tests.Node;

public sealed class StartTests
{
    /// <summary>A restarted node can have packets queued on its socket before it has added itself to the member list.</summary>
    [Fact]
    public async Task Peer_heard_before_startup_is_not_mistaken_for_the_local_node()
    {
        GossipNodeOptions options = NodeFixture.Options("self");
        using IDatagramEndpoint endpoint = DatagramEndpoint.Bind(new DatagramOptions { LocalEndPoint = options.Bind }, NullLogger.Instance);
        using Socket peer = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        peer.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        peer.SendTo(CreateAliveMessage("other", (IPEndPoint)peer.LocalEndPoint!), endpoint.LocalEndPoint);
        GossipCoreSettings settings = new(
            options.Swim, options.Serf, "self"u8.ToArray(), AddressConversion.From(endpoint.LocalEndPoint), [], VersionVector.Consul,
            (ushort)endpoint.LocalEndPoint.Port, Seed: 1);
        await using NodeLoop loop = new(options, settings, endpoint, snapshot: null, NullLogger.Instance);
        await NodeFixture.InTime(Task.Run(async () =>
        {
            await loop.StartAsync();
            return true;
        }), "start");
        await Until.True(() => loop.Members.Count == 2, "two members");
        Assert.Equal(["other", "self"], loop.Members.Select(static member => member.Name));
    }

    private static byte[] CreateAliveMessage(string name, IPEndPoint address)
    {
        PacketWriter writer = new(new WireSettings(), cipher: null);
        writer.Begin();
        writer.Add(new Alive(7, System.Text.Encoding.UTF8.GetBytes(name), AddressConversion.From(address), default, VersionVector.Consul));
        Assert.True(writer.TryEnd(checksum: true, out ReadOnlyMemory<byte> packet));
        return packet.ToArray();
    }
}
