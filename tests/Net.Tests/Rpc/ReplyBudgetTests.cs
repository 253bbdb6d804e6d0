using System.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Tests.Yamux;
using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Net.Tests.Rpc;

public sealed class ReplyBudgetTests
{
    private const int MiB = 1 << 20, LargeBytes = 2 * MiB;
    private const string Large = "Test.Large", Medium = "Test.Medium", Small = "Test.Small";

    private static readonly byte[] s_large = CreateBytes(new Random(1), LargeBytes);

    [Fact]
    public void Parts_shrink_as_the_budget_fills()
    {
        var budget = new ReplyBudget(40 * MiB);
        var reply = SplitReply.Create(WriteRows, Enumerable.Repeat(s_large, 8).ToArray());
        SendShare greedy = budget.CreateCacheShare();

        Assert.Equal(5 * MiB / 2, MeasurePart());
        Assert.True(greedy.TryHold(40 * MiB));
        Assert.False(greedy.TryHold(1));
        Assert.Equal(reply.Length / 16, MeasurePart());
        budget.Add(10 * MiB);
        Assert.Equal(SendShare.PartMin, MeasurePart());
        greedy.ReleaseAll();
        Assert.Equal(10 * MiB, budget.Held);

        long MeasurePart()
        {
            SendShare share = budget.CreateConnectionShare();
            long part = share.HoldPart(reply);
            share.Release(part);
            return part;
        }
    }

    [Fact]
    public void Parts_of_any_size_add_up_to_the_encoding()
    {
        for (int seed = 0; seed < 30; seed++)
        {
            var random = new Random(seed);
            byte[][] rows = [.. Enumerable.Range(0, random.Next(1, 40)).Select(_ => CreateBytes(random, random.Next(1 << random.Next(18))))];
            ArrayBufferWriter<byte> whole = new(), joined = new();
            WriteRows(new MsgPackWriter(whole), rows);

            var reply = SplitReply.Create(WriteRows, rows);
            while (reply.Remaining > 0) reply.WritePart(joined, 1 + random.Next(whole.WrittenCount / 4));

            Assert.True(whole.WrittenSpan.SequenceEqual(joined.WrittenSpan), $"seed {seed}");
            Assert.Equal(whole.WrittenSpan.ToArray(), SplitReply.Create(WriteRows, rows).ToArray());
        }
    }

    [Fact]
    public void Reply_that_changes_between_its_parts_fails()
    {
        byte[][] rows = [new byte[1000]];
        var reply = SplitReply.Create(WriteRows, rows);
        reply.WritePart(new ArrayBufferWriter<byte>(), 500);
        rows[0][0] = 1;
        Assert.Throws<InvalidOperationException>(() => reply.WritePart(new ArrayBufferWriter<byte>(), 500));
    }

    [Theory]
    [InlineData(160, 1)]
    [InlineData(4, 40)]
    public async Task Stalled_agents_hold_little_memory_and_delay_no_other_agent(int agents, int callsEach)
    {
        await using ServerUnderTest server = CreateServer();
        List<(MemoryEnd Peer, Task Served)> stalled = [.. Enumerable.Range(0, agents).Select(_ => Connect(server))];
        foreach ((MemoryEnd peer, _) in stalled)
        {
            for (uint call = 0; call < callsEach; call++) await CallAsync(new RawPeer(peer), (2 * call) + 1, Large);
        }

        await Until.True(() => server.Metrics[RpcMetricNames.Request] == 160, "every reply has begun");
        (MemoryEnd healthy, Task served) = Connect(server);
        await CallAsync(new RawPeer(healthy), 1, Large);
        await ExpectLargeReplyAsync(new RawPeer(healthy));

        // The replies add up to 320 MiB.
        Assert.InRange((long)server.Blocks.Outstanding * server.Blocks.MaxBufferSize, 1, 64 * MiB);
        if (callsEach == 1) await ExpectLargeReplyAsync(new RawPeer(stalled[^1].Peer));
        foreach ((MemoryEnd peer, Task ended) in stalled.Append((healthy, served)))
        {
            await peer.DisposeAsync();
            await ended.InTimeAsync();
        }

        await Until.True(() => server.Server.Channels == 0 && server.Blocks.Outstanding == 0, "all streams end");
        await Until.True(() => server.Server.Settings.Replies.Held == 0, "the budget is free");
    }

    [Theory]
    [InlineData(Medium, 500)]
    [InlineData(Large, 1)]
    public async Task Connection_that_is_not_read_holds_only_its_share(string method, int calls)
    {
        await using ServerUnderTest server = CreateServer();
        (MemoryEnd peer, Task served) = Connect(server);
        ReplyBudget budget = server.Server.Settings.Replies;
        for (uint call = 0; call < calls; call++) await CallAsync(new RawPeer(peer), (2 * call) + 1, method);
        await Until.True(() => server.Metrics[RpcMetricNames.Request] == calls && budget.Held > 0, "every reply has begun");

        Assert.InRange(budget.Held, 1, (2 * MiB) + SendShare.PartMin);
        Assert.InRange((long)server.Blocks.Outstanding * server.Blocks.MaxBufferSize, 1, 5 * MiB);
        await peer.DisposeAsync();
        await served.InTimeAsync();
        await Until.True(() => budget.Held == 0, "the budget is free");
    }

    [Fact]
    public async Task Small_reply_overtakes_the_large_ones_of_its_connection()
    {
        await using ServerUnderTest server = CreateServer();
        (MemoryEnd peer, Task served) = Connect(server);
        var raw = new RawPeer(peer);
        for (uint stream = 1; stream < 20; stream += 2) await CallAsync(raw, stream, Large);
        await Until.True(() => server.Metrics[RpcMetricNames.Request] == 10, "the large replies have begun");

        // The large replies cannot end, because their windows never grow.
        await CallAsync(raw, 21, Small);
        WireFrame frame;
        do frame = (await raw.ReadAsync())!;
        while (frame.Header is not { Type: FrameType.Data, StreamId: 21 });

        Assert.Equal(7, frame.Payload[^1]);
        await peer.DisposeAsync();
        await served.InTimeAsync();
    }

    private static byte[] CreateBytes(Random random, int length)
    {
        byte[] bytes = new byte[length];
        random.NextBytes(bytes);
        return bytes;
    }

    private static void WriteRows(MsgPackWriter writer, byte[][] rows)
    {
        writer.WriteArrayHeader(rows.Length);
        foreach (byte[] row in rows) writer.WriteBytes(row);
    }

    private static ServerUnderTest CreateServer() =>
        new(new RpcServerSettings { Replies = new(16 * MiB) },
            Constant(Large, s_large), Constant(Medium, s_large[..60_000]), Constant(Small, [7]));

    private static RpcMethod<RpcNothing, byte[]> Constant(string name, byte[] value) => new(
        name, RpcScheduling.Inline, RpcCodecs.ReadNothing, (_, _) => new(value), static (writer, reply) => writer.WriteBytes(reply.Value));

    private static (MemoryEnd Peer, Task Served) Connect(ServerUnderTest server)
    {
        var connection = new MemoryDuplex(capacity: 64 * 1024);
        return (connection.Left, ServeAsync());

        async Task ServeAsync()
        {
            await server.Server.ServeSessionAsync(connection.Right, connection.Right.Input, ServerUnderTest.Remote);
            await connection.Right.DisposeAsync();
        }
    }

    private static Task CallAsync(RawPeer peer, uint stream, string method) =>
        peer.SendAsync(RawPeer.Data(stream, TestMethods.Request(stream, method, 0x80), FrameFlags.Syn));

    /// <summary>Reads the first stream's reply.</summary>
    private static async Task ExpectLargeReplyAsync(RawPeer peer)
    {
        await peer.SendAsync(RawPeer.Update(1, FrameFlags.None, LargeBytes));
        var received = new ArrayBufferWriter<byte>();
        while (!received.WrittenSpan.EndsWith(s_large.AsSpan(^16))) received.Write((await peer.ReadAsync())!.Payload);
        Assert.True(received.WrittenSpan.EndsWith(s_large));
    }
}
