using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Tests.Yamux;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Yamux;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Rpc;

/// <summary>
/// Checks that a small RPC allocates nothing on the server, from request frame to reply frame, or on the caller, from call to result. Each
/// side runs separately and inline on the test thread, so that the thread's allocation counter covers all of the work. The server is the
/// real one, with its state store, services and metrics.
/// </summary>
[Collection(nameof(Allocations))]
public sealed class RpcAllocationTests
{
    private const int Calls = 1000;

    private static readonly RpcName s_ping = new(StatusMethods.Ping.Name);
    private static readonly RpcName s_get = new(KvsMethods.Get.Name);

    private static KeyRequest Key { get; } = new() { Datacenter = "dc1", Key = "service/leader"u8.ToArray() };

    [Fact]
    public Task Ping_allocates_nothing_on_the_server() =>
        ServeAsync(s_ping, static writer => writer.WriteMapHeader(0), static reply => Assert.Equal(0x80, reply[^1]));

    [Fact]
    public Task Read_of_a_key_allocates_nothing_on_the_server() => ServeAsync(
        s_get,
        static writer => KeyRequestCodec.Write(writer, Key),
        static reply => Assert.True(reply.AsSpan().IndexOf("the value"u8) > 0));

    [Fact]
    public Task Stale_read_of_a_key_allocates_nothing_on_a_follower() => ServeAsync(
        s_get,
        static writer => KeyRequestCodec.Write(writer, new KeyRequest { Key = Key.Key, AllowStale = true }),
        static reply => Assert.True(reply.AsSpan().IndexOf("the value"u8) > 0),
        Follow);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Local_read_of_a_key_allocates_nothing(bool stale)
    {
        await using TestServer state = await TestServer.StartAsync();
        Assert.Equal(200, (await state.PutAsync("/v1/kv/service/leader", "the value")).Status);
        if (stale) Follow(state);
        var request = new KeyRequest { Key = Key.Key, AllowStale = stale };
        Assert.Equal(0, Least(() =>
        {
            ValueTask<RpcResult<KvRow?>> read = state.Services.CallAsync(KvsMethods.Get, request);
            if (!read.IsCompletedSuccessfully || read.Result.Value is null) Assert.Fail("The read went elsewhere.");
        }));
    }

    [Fact]
    public Task Ping_allocates_nothing_on_the_caller() =>
        CallAsync(StatusMethods.Ping, default, RpcResult<bool>.Ok(true), static reply => Assert.True(reply), retainedBytes: 0);

    [Fact]
    public Task Read_of_a_missing_key_allocates_nothing_on_the_caller() =>
        CallAsync(KvsMethods.Get, Key, RpcResult<KvRow?>.Ok(null), Assert.Null, retainedBytes: 0);

    [Fact]
    public Task Read_of_a_key_allocates_only_the_entry_on_the_caller()
    {
        var entry = new DirEntry { Key = Key.Key.ToArray(), Value = new byte[100], Flags = 1, CreateIndex = 2, ModifyIndex = 3 };
        var encoded = new ArrayBufferWriter<byte>();
        DirEntryCodec.Write(new MsgPackWriter(encoded), entry);
        byte[] bytes = encoded.WrittenSpan.ToArray();
        long cached = Allocations.Least(() =>
        {
            var reader = new MsgPackReader(bytes);
            DirEntryCodec.Read(ref reader);
        });
        return CallAsync(KvsMethods.Get, Key, RpcResult<KvRow?>.Ok(entry), static reply => Assert.Equal(100, reply?.Value.Length), cached);
    }

    private static void Follow(TestServer server)
    {
        server.Raft.Role = RaftRole.Follower;
        server.Raft.LastContact = FakeConsensus.Ago(seconds: 0);
        server.Raft.KnownLeader = "127.0.0.2:8300";
    }

    /// <summary>Calls a server with hand-built frames that are identical on every call.</summary>
    private static async Task ServeAsync(
        RpcName name, Action<MsgPackWriter> writeBody, Action<byte[]> check, Action<TestServer>? prepare = null)
    {
        await using TestServer state = await TestServer.StartAsync();
        Assert.Equal(200, (await state.PutAsync("/v1/kv/service/leader", "the value")).Status);
        prepare?.Invoke(state);
        using var timers = new TimerWheel();
        await using var server = new RpcServer(
            state.Local.OnWire(state.PortServices, timers.Time), new RpcServerSettings(), timers, NullLogger.Instance, state.Metrics);
        var connection = new MemoryDuplex();
        Task served = server.ServeSessionAsync(connection.Right, connection.Right.Input, new IPEndPoint(IPAddress.Loopback, 1));

        byte[] request = Message(output => RpcHeaders.WriteRequest(output, 7, name), writeBody);
        byte[] first = Exchange(connection.Left, Frame(FrameFlags.Syn, request));
        check(first);
        // The reply is a separate frame that follows the stream's ACK.
        long responseBytes = FrameHeader.Read(first.AsSpan(FrameHeader.Size)).Length;
        byte[] next = [.. Frame(FrameFlags.None, request), .. Window((uint)responseBytes)];
        check(Exchange(connection.Left, next));
        Assert.Equal(0, Least(() =>
        {
            Send(connection.Left, next);
            if (Drain(connection.Left) < responseBytes) Assert.Fail("The answer came late.");
        }));
        await connection.Left.DisposeAsync();
        await served;
    }

    /// <summary>Calls through a pool connected to a hand-scripted server that sends the same reply every time.</summary>
    private static async Task CallAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, TRequest request, RpcResult<TReply> reply, Action<TReply> check, long retainedBytes)
    {
        var connection = new MemoryDuplex();
        byte[] response = Message(
            output => RpcHeaders.WriteSuccess(output, 7, new RpcName(method.Name).EncodedField), writer => method.WriteReply(writer, reply));
        Task played = PlayAsync(connection.Right, Frame(FrameFlags.None, response));
        using var timers = new TimerWheel();
        await using (var pool = new RpcPool(
            new Connector(connection.Left, timers), new RpcPoolSettings { Datacenter = "dc1" }, timers, NullLogger.Instance))
        {
            var address = new RpcServerAddress("dc1", "one", new IPEndPoint(IPAddress.Loopback, 1), ProtocolVersion: 2);
            check((await pool.CallAsync(address, method.Call, request)).Value.Value);
            Assert.Equal(retainedBytes, Least(() =>
            {
                ValueTask<RpcResponse<RpcResult<TReply>>> call = pool.CallAsync(address, method.Call, request);
                if (!call.IsCompletedSuccessfully || !call.Result.IsSuccess) Assert.Fail("The call failed or went to another thread.");
            }));
        }

        await played;
    }

    private static long Least(Action call)
    {
        long least = Allocations.Least(() =>
        {
            for (int i = 0; i < Calls; i++) call();
        });
        // Requiring a whole number of bytes per call also catches an occasional 24-byte allocation.
        Assert.Equal(0, least % Calls);
        return least / Calls;
    }

    private static byte[] Message(Action<IBufferWriter<byte>> writeHeader, Action<MsgPackWriter> writeBody)
    {
        var output = new ArrayBufferWriter<byte>();
        writeHeader(output);
        writeBody(new MsgPackWriter(output));
        return output.WrittenSpan.ToArray();
    }

    private static byte[] Frame(FrameFlags flags, byte[] payload)
    {
        byte[] frame = new byte[FrameHeader.Size + payload.Length];
        new FrameHeader(FrameType.Data, flags, 1, (uint)payload.Length).Write(frame);
        payload.CopyTo(frame, FrameHeader.Size);
        return frame;
    }

    private static byte[] Window(uint credit)
    {
        byte[] frame = new byte[FrameHeader.Size];
        new FrameHeader(FrameType.WindowUpdate, FrameFlags.None, 1, credit).Write(frame);
        return frame;
    }

    private static byte[] Exchange(MemoryEnd end, byte[] frames)
    {
        Send(end, frames);
        Assert.True(end.Input.TryRead(out ReadResult result));
        byte[] response = result.Buffer.ToArray();
        end.Input.AdvanceTo(result.Buffer.End);
        return response;
    }

    private static void Send(MemoryEnd end, byte[] frames)
    {
        ValueTask<FlushResult> written = end.Output.WriteAsync(frames);
        if (!written.IsCompletedSuccessfully || written.Result.IsCompleted) Assert.Fail("The connection is over.");
    }

    private static long Drain(MemoryEnd end)
    {
        if (!end.Input.TryRead(out ReadResult result)) return 0;
        long length = result.Buffer.Length;
        end.Input.AdvanceTo(result.Buffer.End);
        return length;
    }

    /// <summary>
    /// Replies to every request, which arrives as one frame in one write, and returns its bytes to the flow control window.
    /// </summary>
    private static async Task PlayAsync(MemoryEnd end, byte[] response)
    {
        byte[]? frames = null;
        while (true)
        {
            ReadResult result = await end.Input.ReadAsync().ConfigureAwait(false);
            bool isRequest = result.Buffer.Length > FrameHeader.Size;
            frames ??= [.. response, .. Window((uint)(result.Buffer.Length - FrameHeader.Size))];
            end.Input.AdvanceTo(result.Buffer.End);
            if (result.IsCompleted) break;
            if (isRequest) await end.Output.WriteAsync(frames).ConfigureAwait(false);
        }

        await end.DisposeAsync();
    }

    private sealed class Connector(MemoryEnd end, TimerWheel timers) : IRpcConnector
    {
        public ValueTask<RpcConnected> ConnectAsync(RpcServerAddress server, CancellationToken cancellation)
        {
            var session = new YamuxSession(
                end, end.Input, YamuxRole.Client, new YamuxSettings(), timers, Net.Buffers.PinnedBlockPool.Small, null, NullLogger.Instance);
            return new(new RpcConnected(new YamuxRpcSession(session, end), null));
        }
    }
}
