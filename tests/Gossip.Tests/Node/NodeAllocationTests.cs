using System.Net;
using System.Net.Sockets;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Transport;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Gossip.Wire.Packets;
using Consul.Fast.Gossip.Wire.Security;

namespace Consul.Fast.Gossip.Tests.Node;

/// <summary>
/// Measures allocations while three nodes probe each other over real sockets and a client sends pings, indirect pings and stale updates.
/// </summary>
[Collection(nameof(NodeAllocationTests))]
[CollectionDefinition(nameof(NodeAllocationTests), DisableParallelization = true)]
public sealed class NodeAllocationTests
{
    private const int WarmUpRounds = 3_000;
    private const int Rounds = 4_000;
    private const int PacketsMin = 20_000;

    /// <summary>
    /// Allows less than one byte per packet in the best of several runs, because the runtime itself allocates occasionally.
    /// The runs are short, so that one of them sees no missed probe even on a loaded machine.
    /// </summary>
    private const long NoiseMax = PacketsMin / 10;

    [Theory]
    [Trait("Suite", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public Task Packets_between_sockets_cost_no_allocation(bool encrypted) => OwnProcess.RunAsync(encrypted, static async encrypted =>
    {
        NodeFixture fixture = new(output: null);
        GossipKey key = GossipKey.Generate();
        GossipNode[] nodes = await fixture.PoolAsync(3, encrypted ? () => new Keyring(key) : null, static options => options with
        {
            // Use a probe timeout that suits a loaded machine: a suspicion is a new update, and storing it allocates.
            Swim = options.Swim with { ProbeInterval = TimeSpan.FromMilliseconds(100), ProbeTimeout = TimeSpan.FromMilliseconds(100) },
        });
        WireSettings wire = new() { Keyring = encrypted ? new Keyring(key) : null };
        using GossipCipher? cipher = encrypted ? new GossipCipher(wire.Keyring!) : null;
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp) { ReceiveTimeout = 30_000 };
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        socket.Connect(nodes[0].Bound);
        byte[] ping = Encode(new PacketWriter(wire, cipher), (IPEndPoint)socket.LocalEndPoint!, nodes[1]);
        Exchange(socket, ping, WarmUpRounds);
        long least = long.MaxValue;
        for (int run = 0; run < 40 && least > NoiseMax; run++)
        {
            long packets = GetPackets(nodes);
            long before = GC.GetTotalAllocatedBytes(precise: true);
            Exchange(socket, ping, Rounds);
            long allocated = GC.GetTotalAllocatedBytes(precise: true) - before;
            packets = GetPackets(nodes) - packets;
            Assert.True(packets >= PacketsMin, $"{packets} packets only");
            least = Math.Min(least, allocated);
        }

        await fixture.StopAsync();
        Assert.True(least <= NoiseMax, $"{least} bytes");
    });

    /// <summary>Returns the total number of packets that the nodes have received and sent.</summary>
    private static long GetPackets(GossipNode[] nodes) =>
        nodes.Sum(static node => node.PacketCounts.Received) + nodes.Sum(static node => node.PacketsSent);

    /// <summary>Encodes a packet with a ping, an indirect ping, and updates that the node already has.</summary>
    private static byte[] Encode(PacketWriter writer, IPEndPoint own, GossipNode other)
    {
        GossipAddress from = AddressConversion.From(own), target = AddressConversion.From(other.Advertised);
        byte[] client = "client"u8.ToArray(), name = "b"u8.ToArray();
        writer.Begin();
        writer.Add(new Ping(7, "a"u8.ToArray(), from, client));
        writer.Add(new IndirectPing(8, target, name, Nack: true, from, client));
        writer.Add(new Suspect(0, name, client));
        writer.Add(new Alive(1, name, target, default, VersionVector.Consul));
        Assert.True(writer.TryEnd(checksum: true, out ReadOnlyMemory<byte> packet));
        return packet.ToArray();
    }

    private static void Exchange(Socket socket, byte[] packet, int rounds)
    {
        Span<byte> response = stackalloc byte[2048];
        for (int i = 0; i < rounds; i++)
        {
            socket.Send(packet);
            Assert.True(socket.Receive(response) > 0, "own acknowledgement");
            Assert.True(socket.Receive(response) > 0, "relayed acknowledgement");
        }
    }
}
