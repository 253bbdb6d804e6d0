using System.Net.Sockets;
using System.Text;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Gossip.Wire.Streams;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Gossip.Tests.Node;

/// <summary>Measures a node's memory use in a large pool: the core's member table and the member list exposed to readers.</summary>
[Collection(nameof(NodeAllocationTests))]
public sealed class NodeMemoryTests
{
    private const int Members = 10_000;
    private const long BytesMax = 15_000_000;

    /// <summary>The allowance for socket buffers and for pooled push/pull buffers, whose size depends on how the bytes arrive.</summary>
    private const long BuffersMax = 5_000_000;

    [Fact]
    public Task Ten_thousand_members_fit_into_fifteen_megabytes() => OwnProcess.RunAsync(static async () =>
    {
        // A node allocates its buffers some time after startup, so they are measured together with the members.
        long before = OwnProcess.Held();
        // Use a null logger, so that retained log lines are not counted.
        await using GossipNode node = await GossipNode.StartAsync(NodeFixture.Options("a") with { EventsMax = 16 }, NullLogger.Instance);
        await SendStateAsync(node);
        await Until.True(() => node.Members.Count == Members + 1, "all members");
        Assert.Equal(Members + 1, node.Members.Select(static member => member.Name).Distinct().Count());
        long used = OwnProcess.Held() - before;
        Assert.True(used < BytesMax + BuffersMax, $"{used} bytes");
    });

    /// <summary>Performs a push/pull with the node, as a pool member would.</summary>
    private static async Task SendStateAsync(GossipNode node)
    {
        WireSettings wire = new();
        PushNodeState[] nodes = [.. Enumerable.Range(0, Members).Select(GetState)];
        StreamMessageWriter writer = new(wire, null);
        PushPullState state = new(IsJoin: true, nodes, HasUserState: false, default);
        using TcpClient client = new();
        await client.ConnectAsync(node.Bound);
        await client.GetStream().WriteAsync(writer.Write(state, isReply: false));
        byte[] reply = new byte[64 * 1024];
        using var limit = new CancellationTokenSource(Until.Deadline);
        while (await client.GetStream().ReadAsync(reply, limit.Token) > 0)
        {
            // The node closes the connection after sending its state.
        }
    }

    private static PushNodeState GetState(int index)
    {
        KeyValuePair<string, string>[] tags =
        [
            new("acls", "0"), new("build", "1.10.12:"), new("dc", "dc1"), new("id", $"37803610-a734-df09-42d1-07a1b7f{index:D5}"),
            new("role", "node"), new("segment", ""), new("vsn", "2"), new("vsn_max", "3"), new("vsn_min", "2"),
        ];
        Assert.True(TagCodec.TryEncode(tags, out byte[] meta));
        GossipAddress address = GossipAddress.IPv4(10, 0, (byte)(index >> 8), (byte)index, 8301);
        return new PushNodeState(Encoding.UTF8.GetBytes($"some-host-name-{index}"), address, meta, 1, NodeState.Alive, VersionVector.Consul);
    }
}
