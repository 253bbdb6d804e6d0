using System.Buffers;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Tests.Yamux;
using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Net.Tests.Rpc;

/// <summary>Checks that RPCs whose caller disconnects before the reply complete without encoding a reply.</summary>
public sealed class RpcAbandonedCallTests
{
    private const string Name = "Test.Counted";
    private const int Calls = 64;
    private const int ReplyBytes = 1 << 20;

    private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly byte[] _reply = new byte[ReplyBytes];
    private int _encoded;

    [Fact]
    public async Task A_call_on_a_reset_stream_completes_without_a_reply()
    {
        await using var server = new ServerUnderTest(null, Counted());
        var stream = new ServedStream(server);
        await stream.SendAsync(TestMethods.Request(1, Name, 0x80));
        stream.Reset();
        Assert.False(stream.Served.IsCompleted);
        _gate.SetResult();
        await stream.Served.InTimeAsync();
        Assert.Equal(0, _encoded);
        Assert.Equal(0, server.Server.InFlight);
        Assert.True(stream.Stream.IsReleased);
        Assert.Empty(server.Logger.Lines);
    }

    [Fact]
    public async Task Calls_that_wait_for_their_result_end_with_the_session()
    {
        await using var server = new ServerUnderTest(null, Counted());
        (MemoryEnd peer, Task served) = await CallAllAsync(server);
        await Until.True(() => server.Server.InFlight == Calls, "all calls run");
        await EndAsync(peer, served);
        _gate.SetResult();
        await ExpectNothingLeftAsync(server);
        Assert.Equal(0, _encoded);
    }

    [Fact]
    public async Task Calls_that_wait_for_a_peer_that_never_reads_end_with_the_session()
    {
        _gate.SetResult();
        await using var server = new ServerUnderTest(new RpcServerSettings { Replies = new(16 * ReplyBytes) }, Counted());
        (MemoryEnd peer, Task served) = await CallAllAsync(server);
        await Until.True(() => _encoded >= Calls && server.Server.InFlight == 0, "the others wait for their turn");
        await EndAsync(peer, served);
        await ExpectNothingLeftAsync(server);
        // A waiting reply is only measured. The one whose turn it is also writes its first parts.
        Assert.InRange(_encoded, Calls, Calls + 8);
    }

    [Fact]
    public async Task A_half_closed_caller_still_gets_its_reply()
    {
        await using var server = new ServerUnderTest(null, Counted());
        (MemoryEnd peer, Task served) = Connect(server);
        var raw = new RawPeer(peer);
        await raw.SendAsync(RawPeer.Data(1, TestMethods.Request(1, Name, 0x80), FrameFlags.Syn), RawPeer.Update(1, FrameFlags.Fin));
        await raw.ExpectAsync(FrameType.WindowUpdate, FrameFlags.Ack, 1, 0);
        _gate.SetResult();
        WireFrame? first = await raw.ReadAsync();
        Assert.Equal(FrameType.Data, first!.Header.Type);
        Assert.Equal(1, _encoded);
        await EndAsync(peer, served);
        await ExpectNothingLeftAsync(server);
    }

    private RpcMethod<RpcNothing, byte[]> Counted() => new(
        Name,
        RpcScheduling.ThreadPool,
        RpcCodecs.ReadNothing,
        async (_, _) =>
        {
            await _gate.Task;
            return _reply;
        },
        (writer, reply) =>
        {
            Interlocked.Increment(ref _encoded);
            writer.WriteBytes(reply.Value);
        });

    /// <summary>Opens a session with a small buffer, so the server blocks early if the peer does not read.</summary>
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

    private static async Task<(MemoryEnd Peer, Task Served)> CallAllAsync(ServerUnderTest server)
    {
        (MemoryEnd peer, Task served) = Connect(server);
        var frames = new ArrayBufferWriter<byte>();
        for (uint i = 0; i < Calls; i++)
            frames.Write(RawPeer.Data((2 * i) + 1, TestMethods.Request(i, Name, 0x80), FrameFlags.Syn));
        await peer.Output.WriteAsync(frames.WrittenMemory.ToArray());
        return (peer, served);
    }

    private static async Task EndAsync(MemoryEnd peer, Task served)
    {
        await peer.DisposeAsync();
        await served.InTimeAsync();
    }

    private static async Task ExpectNothingLeftAsync(ServerUnderTest server)
    {
        await Until.True(() => server.Server.Channels == 0, "all streams end");
        Assert.Equal(0, server.Server.InFlight);
        await Until.True(() => server.Blocks.Outstanding == 0, "all blocks go back");
    }
}
