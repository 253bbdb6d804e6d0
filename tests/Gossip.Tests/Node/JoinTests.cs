using System.Net;
using System.Net.Sockets;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Gossip.Tests.Node;

/// <summary>Tests how a join reports the addresses that failed, and that a join always completes.</summary>
public sealed class JoinTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly NodeFixture _fixture = new(output);

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync() => await _fixture.StopAsync();

    [Fact]
    public async Task Addresses_are_tried_in_order_and_failures_are_reported()
    {
        GossipNode node = await _fixture.StartAsync(NodeFixture.Options("a")), other = await _fixture.StartAsync(NodeFixture.Options("b"));
        IPEndPoint unreachable = new(IPAddress.Loopback, 1);
        JoinReport report = await NodeFixture.InTime(
            node.JoinAsync([new(unreachable), new(other.Advertised, "b"), new(unreachable)]), "join");
        Assert.Equal(1, report.Joined);
        Assert.Equal([unreachable, unreachable], report.Failures.Select(static failure => failure.Address));
        Assert.All(report.Failures, failure => Assert.Equal($"dial tcp {unreachable}: connect: connection refused", failure.Reason));
    }

    [Fact]
    public async Task Encrypted_and_unencrypted_nodes_cannot_join()
    {
        GossipNode plain = await _fixture.StartAsync(NodeFixture.Options("a"));
        GossipNode secret = await _fixture.StartAsync(NodeFixture.Options("b", new Keyring(GossipKey.Generate())));
        Assert.Equal("Remote state is encrypted and encryption is not configured", await ReasonAsync(plain, secret.Advertised));
        Assert.Equal("Encryption is configured but remote state is not encrypted", await ReasonAsync(secret, plain.Advertised));
    }

    [Fact]
    public async Task Local_merge_rejection_is_reported_with_its_reason()
    {
        GossipNode strict = await _fixture.StartAsync(NodeFixture.Options("a") with { Admission = new OnlyMyself() });
        GossipNode other = await _fixture.StartAsync(NodeFixture.Options("b"));
        Assert.Equal("Member 'b' is not wanted", await ReasonAsync(strict, other.Advertised));
        Assert.Single(strict.Members);
    }

    [Fact]
    public async Task An_unresponsive_peer_times_out()
    {
        using Listener mute = new();
        var time = new FakeTimeProvider();
        GossipNode node = await _fixture.StartAsync(NodeFixture.Options("a") with { Network = new ClockedNetwork(time) });
        Task<string> joining = ReasonAsync(node, mute.Address);
        await mute.ReceiveAsync();
        await time.AdvanceUntil(TimeSpan.FromSeconds(1), () => joining.IsCompleted);
        string reason = await joining;
        Assert.StartsWith("read tcp 127.0.0.1:", reason, StringComparison.Ordinal);
        Assert.EndsWith($"->{mute.Address}: i/o timeout", reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_peer_that_hangs_up_is_reported_as_EOF()
    {
        using Listener mute = new();
        GossipNode node = await _fixture.StartAsync(NodeFixture.Options("a"));
        Task<string> reason = ReasonAsync(node, mute.Address);
        await mute.HangUpAsync();
        Assert.Equal("EOF", await reason);
    }

    [Fact]
    public async Task Pending_operations_are_cancelled_when_the_node_stops()
    {
        using Listener mute = new();
        GossipNode node = await _fixture.StartAsync(NodeFixture.Options("a"));
        Task<JoinReport> join = node.JoinAsync([new JoinAddress(mute.Address)]);
        PoolQuery? query = await NodeFixture.InTime(node.QueryAsync(new PoolQueryRequest("q", default)), "query");
        await mute.ConnectedAsync();
        await node.DisposeAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => NodeFixture.InTime(join, "join"));
        Assert.False(await NodeFixture.InTime(query!.Responses.WaitToReadAsync().AsTask(), "answers"));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => NodeFixture.InTime(node.StatisticsAsync(), "statistics"));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => NodeFixture.InTime(node.LeaveAsync(), "leave"));
    }

    [Fact]
    public async Task Join_fails_after_leave()
    {
        GossipNode node = await _fixture.StartAsync(NodeFixture.Options("a")), other = await _fixture.StartAsync(NodeFixture.Options("b"));
        Assert.True(await NodeFixture.InTime(node.LeaveAsync(), "leave"));
        Assert.Equal("Serf can't join after Leave or Shutdown", await ReasonAsync(node, other.Advertised));
        Assert.False(await NodeFixture.InTime(node.LeaveAsync(), "second leave"));
    }

    private static async Task<string> ReasonAsync(GossipNode node, IPEndPoint address)
    {
        JoinReport report = await NodeFixture.InTime(node.JoinAsync([new JoinAddress(address)]), "join");
        Assert.Equal(0, report.Joined);
        return Assert.Single(report.Failures).Reason;
    }

    /// <summary>The system's network, with timeouts on another clock.</summary>
    private sealed class ClockedNetwork(TimeProvider time) : INetwork
    {
        public TimeProvider Time => time;

        public ITcpListener Listen(EndPoint endPoint) => SystemNetwork.Instance.Listen(endPoint);

        public ValueTask<ITcpSocket> ConnectAsync(IPEndPoint endPoint, IPAddress? source, CancellationToken cancellation) =>
            SystemNetwork.Instance.ConnectAsync(endPoint, source, cancellation);

        public IDatagramEndpoint BindUdp(DatagramOptions options, ILogger logger) => SystemNetwork.Instance.BindUdp(options, logger);
    }

    /// <summary>A listener that accepts a connection and never responds.</summary>
    private sealed class Listener : IDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly Task<Socket> _accepted;

        public Listener()
        {
            _listener.Start();
            _accepted = _listener.AcceptSocketAsync();
        }

        public IPEndPoint Address => (IPEndPoint)_listener.LocalEndpoint;

        public Task<Socket> ConnectedAsync() => NodeFixture.InTime(_accepted, "connection");

        /// <summary>Reads the request, then closes the connection gracefully.</summary>
        /// <summary>Waits for the first byte from the node.</summary>
        public async Task ReceiveAsync()
        {
            Socket socket = await NodeFixture.InTime(_accepted, "accept");
            Assert.Equal(1, await NodeFixture.InTime(socket.ReceiveAsync(new byte[1]), "receive"));
        }

        public async Task HangUpAsync()
        {
            using Socket socket = await ConnectedAsync();
            Assert.True(await NodeFixture.InTime(socket.ReceiveAsync(new byte[65536]), "request") > 0);
            socket.Shutdown(SocketShutdown.Both);
        }

        public void Dispose() => _listener.Dispose();
    }
}
