using System.Net;
using System.Net.Sockets;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Transport;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Gossip.Wire.Streams;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Gossip.Tests.Node;

/// <summary>Measures a node that serves encrypted and compressed push/pulls in a large pool in which nothing changes.</summary>
[Collection(nameof(NodeAllocationTests))]
public sealed class PushPullCostTests
{
    private const int Members = 14_000;
    private const long BytesMax = 2_000_000;

    /// <summary>The first exchanges fill the node's lists and the buffer pool.</summary>
    private const int WarmUpExchanges = 3;

    /// <summary>The counter covers the whole process, so other work can inflate a measurement, but never lower it.</summary>
    private const int MeasurementsMax = 5;

    [Fact]
    public Task Periodic_push_pull_allocates_at_most_two_megabytes() => OwnProcess.RunAsync(static async () =>
    {
        var wire = new WireSettings { Keyring = new Keyring(GossipKey.Generate()) };
        GossipNodeOptions options = NodeFixture.Options("a", wire.Keyring);
        TimeSpan never = TimeSpan.FromDays(1);
        options = options with { Swim = options.Swim with { ProbeInterval = never, GossipInterval = never, PushPullInterval = never } };
        await using GossipNode node = await GossipNode.StartAsync(options, NullLogger.Instance);
        using Socket members = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        members.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var cipher = new GossipCipher(wire.Keyring);
        PushPullState state = CreateState(AddressConversion.From((IPEndPoint)members.LocalEndPoint!));
        ReadOnlyMemory<byte> request = new StreamMessageWriter(wire, cipher).Write(state, isReply: false);
        var reply = new MemoryStream(2 * request.Length);
        await ExchangeAsync(node, request, reply);
        await Until.True(() => node.Members.Count == Members + 1, "all members");

        for (int i = 0; i < WarmUpExchanges; i++) await ExchangeAsync(node, request, reply);
        long allocated = long.MaxValue;
        for (int i = 0; i < MeasurementsMax && allocated > BytesMax; i++) allocated = await MeasureAsync(node, request, reply);

        using StreamMessageReader reader = new(wire, cipher, isReply: true);
        Assert.Equal(StreamStatus.Complete, reader.Append(reply.ToArray()));
        Assert.True(PushPullDecoder.TryDecode(reader.Message, new DecodeScratch(), out PushPullState replied));
        Assert.Equal(Members + 1, replied.Nodes.Length);
        Assert.True(allocated <= BytesMax, $"{allocated} bytes");
    });

    private static async Task<long> MeasureAsync(GossipNode node, ReadOnlyMemory<byte> request, MemoryStream reply)
    {
        await Until.True(static () => StreamMessageReader.Buffers.RetainedBytes > 0, "the buffers are returned");
        await Until.True(static () => StreamMessageReader.Buffers.RetainedBytes == 0, "the buffers are released, as in real use");
        long before = GC.GetTotalAllocatedBytes(precise: true);
        await ExchangeAsync(node, request, reply);
        return GC.GetTotalAllocatedBytes(precise: true) - before;
    }

    private static async Task ExchangeAsync(GossipNode node, ReadOnlyMemory<byte> request, MemoryStream reply)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using TcpClient client = new();
        await client.ConnectAsync(node.Bound, limit.Token);
        await client.GetStream().WriteAsync(request, limit.Token);
        reply.SetLength(0);
        await client.GetStream().CopyToAsync(reply, limit.Token);
    }

    /// <summary>Each member has the tags of a client agent with a random ID, which limits the compression as in a real pool.</summary>
    private static PushPullState CreateState(GossipAddress address)
    {
        var random = new Random(1);
        PushNodeState[] nodes = [.. Enumerable.Range(0, Members).Select(CreateNode)];
        StatusLTime[] statuses = [.. nodes.Select(static (node, index) => new StatusLTime(node.Name, (ulong)index + 1))];
        return new PushPullState(IsJoin: false, nodes, HasUserState: true, new SerfPushPull(Members + 1, statuses, default, 1, default, 1));

        PushNodeState CreateNode(int index)
        {
            byte[] bytes = new byte[16];
            random.NextBytes(bytes);
            string id = new Guid(bytes).ToString();
            KeyValuePair<string, string>[] tags =
            [
                new("acls", "1"), new("build", "1.10.12:"), new("consul_fast", "0.2.0"), new("dc", "dc1"), new("id", id),
                new("role", "node"), new("segment", ""), new("vsn", "2"), new("vsn_max", "3"), new("vsn_min", "2"),
            ];
            Assert.True(TagCodec.TryEncode(tags, out byte[] meta));
            return new PushNodeState(NodeFixture.Bytes($"app-{id[..8]}-{index}"), address, meta, 1, NodeState.Alive, VersionVector.Consul);
        }
    }
}
