using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache.Views;
using Consul.Fast.Daemon.Cache.Views.Core;
using Consul.Fast.Daemon.Cache.Views.Subscriptions;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Cache;

/// <summary>Tests streaming subscriptions against frames recorded from a real Consul server.</summary>
public sealed class SubscriptionFeedTests : IDisposable
{
    private const string Token = "11111111-1111-1111-1111-111111111111";
    private const string Aborted = "000b677270632d737461747573023130";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ServerList _servers = new("c1", TimeProvider.System);
    private readonly ServerStreams _streams;
    private readonly ServiceViews _views;

    public SubscriptionFeedTests()
    {
        _listener.Start();
        _servers.Add(new RpcServerAddress("dc1", "s1", (IPEndPoint)_listener.LocalEndpoint, 2));
        _streams = new ServerStreams(_servers, new TcpDialer(), TimeProvider.System, NoMetrics.Instance, NullLogger.Instance);
        RpcServices services = new MethodTable().Serve(HealthMethods.ServiceNodes, QueryAsync).AsServices();
        var feed = new SubscriptionFeed(_streams, new QueryFeed(services, TimeProvider.System));
        _views = new ServiceViews(feed, DeliveryAuthorizer.Open, Caches.Contacts(), "dc1", TimeProvider.System, NullLogger.Instance);
    }

    public void Dispose()
    {
        _views.Dispose();
        _streams.Dispose();
        _listener.Dispose();
    }

    [Fact]
    public async Task Recorded_stream_becomes_a_view()
    {
        string[][] recorded = [.. File.ReadLines("Vectors/http/subscription.txt").Select(static line => line.Split(' '))];
        Task<RpcResult<ServiceState>> pending = QueryAsync(0);
        using FrameConnection server = await FrameConnection.AcceptAsync(_listener);
        (int stream, byte[] request) = await server.ReadDataAsync();
        Assert.Equal(recorded[0][^1], Convert.ToHexStringLower(request));
        await server.SendAsync(FrameConnection.Headers, FrameConnection.EndHeaders, stream, recorded[1][^1]);
        foreach (string[] data in recorded[2..]) await server.SendAsync(FrameConnection.Data, 0, stream, data[^1]);
        ServiceState state = (await pending.WaitAsync(s_timeout)).Value;
        Assert.Equal((9UL, "p4", "consul"), (state.Index, state.Instances[0].Node.Name, Assert.Single(state.Instances).Service.Service));

        // The server resets the subscription after an ACL or state change. The view is discarded, and blocking queries see no error.
        Task<RpcResult<ServiceState>> waiting = QueryAsync(9);
        await server.SendAsync(FrameConnection.Headers, FrameConnection.EndHeaders | FrameConnection.EndStream, stream, Aborted);
        (int next, byte[] again) = await server.ReadDataAsync();
        Assert.Equal(recorded[0][^1], Convert.ToHexStringLower(again));
        await server.SendAsync(FrameConnection.Headers, FrameConnection.EndHeaders, next, recorded[1][^1]);
        await server.SendAsync(FrameConnection.Data, 0, next, "000000000408021001");
        // The new subscription starts at a lower index, so the view shows the leader's result.
        state = (await waiting.WaitAsync(s_timeout)).Value;
        Assert.Equal((77UL, 0), (state.Index, state.Instances.Count));
    }

    [Fact]
    public async Task Local_events_of_a_server_that_ignores_the_peer_are_an_error()
    {
        string[][] recorded = [.. File.ReadLines("Vectors/http/subscription.txt").Select(static line => line.Split(' '))];
        var request = new ServiceSpecificRequest { ServiceName = "consul", PeerName = "east" };
        Task<RpcResult<ServiceState>> pending = _views.WaitAsync(_views.Open(request, caller: null, out _), request).AsTask();
        using FrameConnection server = await FrameConnection.AcceptAsync(_listener);
        // The view retries once before it reports an error.
        for (int attempt = 0; attempt < 2; attempt++)
        {
            (int stream, byte[] subscription) = await server.ReadDataAsync();
            Assert.Equal("east", SubscribeRequest.Read(subscription.AsSpan(GrpcFrame.HeaderBytes))!.PeerName);
            await server.SendAsync(FrameConnection.Headers, FrameConnection.EndHeaders, stream, recorded[1][^1]);
            await server.SendAsync(FrameConnection.Data, 0, stream, string.Concat(recorded[2..].Select(static data => data[^1])));
        }

        Assert.EndsWith(PeerLookups.IgnoredByServer, (await pending.WaitAsync(s_timeout)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_without_streaming_gets_blocking_queries()
    {
        Task<RpcResult<ServiceState>> pending = QueryAsync(0);
        await RejectAsync();
        await RejectAsync();
        Assert.Equal(77UL, (await pending.WaitAsync(s_timeout)).Value.Index);
        Assert.True(_streams.AreWithoutStreams);
    }

    [Fact]
    public async Task Connection_closed_before_the_first_frame_is_retried()
    {
        Task<RpcResult<ServiceState>> pending = QueryAsync(0);
        await RejectAsync();
        using FrameConnection server = await FrameConnection.AcceptAsync(_listener);
        (int stream, _) = await server.ReadDataAsync();
        await server.SendAsync(FrameConnection.Headers, FrameConnection.EndHeaders, stream, "88");
        await server.SendAsync(FrameConnection.Data, 0, stream, "000000000408021001");
        Assert.Equal(2UL, (await pending.WaitAsync(s_timeout)).Value.Index);
        Assert.False(_streams.AreWithoutStreams);
    }

    [Fact]
    public async Task Unreachable_server_returns_Consuls_error_text()
    {
        _servers.Remove("s1");
        _servers.Add(new RpcServerAddress("dc1", "gone", Loopback.ClosedPort(), 2));
        string error = (await QueryAsync(0).WaitAsync(s_timeout)).Error!;
        Assert.StartsWith(
            "rpc error: code = Unavailable desc = all SubConns are in TransientFailure, latest connection error: connection error: "
            + "desc = \"transport: Error while dialing dial tcp 127.0.0.1:",
            error,
            StringComparison.Ordinal);
        Assert.EndsWith("connect: connection refused\"", error, StringComparison.Ordinal);
    }

    /// <summary>Accepts a connection and closes it.</summary>
    private async Task RejectAsync()
    {
        using TcpClient rejected = await _listener.AcceptTcpClientAsync().WaitAsync(s_timeout);
        Assert.Equal((byte)ProtocolMode.Grpc, rejected.GetStream().ReadByte());
    }

    private static async ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> QueryAsync(ServiceSpecificRequest request)
    {
        if (request.MinQueryIndex > 0)
            await Task.Delay(Timeout.Infinite, request.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return RpcResult<IReadOnlyList<CheckServiceNode>>.Ok([], new QueryMeta(77, TimeSpan.Zero, knownLeader: true));
    }

    private Task<RpcResult<ServiceState>> QueryAsync(ulong index)
    {
        var request = new ServiceSpecificRequest { ServiceName = "consul", Token = Token, MinQueryIndex = index };
        return _views.WaitAsync(_views.Open(request, caller: null, out _), request).AsTask();
    }

    /// <summary>The server's end of an HTTP/2 connection, frame by frame.</summary>
    private sealed class FrameConnection(TcpClient client) : IDisposable
    {
        public const byte Data = 0, Headers = 1, EndStream = 1, EndHeaders = 4;
        private const byte Settings = 4, Ping = 6, Ack = 1;

        private readonly NetworkStream _stream = client.GetStream();

        public static async Task<FrameConnection> AcceptAsync(TcpListener listener)
        {
            var connection = new FrameConnection(await listener.AcceptTcpClientAsync().WaitAsync(s_timeout));
            byte[] start = await connection.ReadAsync(25);
            Assert.Equal("\bPRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray(), start);
            await connection.SendAsync(Settings, 0, 0, "000500004000");
            return connection;
        }

        /// <summary>Returns the stream ID and payload of the next non-empty DATA frame.</summary>
        public async Task<(int Stream, byte[] Content)> ReadDataAsync()
        {
            while (true)
            {
                byte[] head = await ReadAsync(9);
                byte[] content = await ReadAsync(BinaryPrimitives.ReadInt32BigEndian(head) >> 8);
                if (head[3] == Data && content.Length > 0) return (BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(5)), content);
                if (head[3] is Settings or Ping && head[4] == 0)
                    await SendAsync(head[3], Ack, 0, head[3] == Ping ? Convert.ToHexString(content) : "");
            }
        }

        public async Task SendAsync(byte type, int flags, int stream, string hex)
        {
            byte[] content = Convert.FromHexString(hex);
            var frame = new byte[9 + content.Length];
            BinaryPrimitives.WriteInt32BigEndian(frame, content.Length << 8);
            (frame[3], frame[4]) = (type, (byte)flags);
            BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
            content.CopyTo(frame, 9);
            await _stream.WriteAsync(frame);
        }

        public void Dispose() => client.Dispose();

        private async Task<byte[]> ReadAsync(int count)
        {
            var bytes = new byte[count];
            await _stream.ReadExactlyAsync(bytes).AsTask().WaitAsync(s_timeout);
            return bytes;
        }
    }
}
