using System.Buffers;
using System.Net.Sockets;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Subscriptions;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Grpc;

/// <summary>Tests subscriptions over HTTP/2 against the behavior recorded from Consul servers.</summary>
public sealed class SubscriptionTests : IAsyncLifetime
{
    private const string Aborted = "10 subscription closed by server, client must reset state and resubscribe";
    private const string Secret = "b3a1e42f-5bf3-8935-a041-37f00f63a2c6";

    private TestServer _server = null!;
    private SubscriptionPort _port = null!;

    private ulong Index => _server.Store.Current.DumpIndex;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        _port = await SubscriptionPort.OpenAsync(_server.Store);
        await RegisterAsync("w1");
    }

    public async ValueTask DisposeAsync()
    {
        await _port.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Snapshot_is_followed_by_each_change()
    {
        using Subscriber subscriber = _port.Subscribe("web");
        Assert.Equal($"+n1/w1@{Index} EndOfSnapshot@{Index}", await subscriber.ReadAsync(2));
        await RegisterAsync("w2");
        Assert.Equal($"+n1/w2@{Index}", await subscriber.ReadAsync(1));
        // Neither an identical registration nor a different service produces an event.
        await RegisterAsync("w2");
        await RegisterAsync("other", service: "other");
        await _server.PutAsync("/v1/catalog/register", """{"Node":"n1","Address":"10.0.0.9"}""");
        Assert.Equal($"batch@{Index}(+n1/w1@{Index} +n1/w2@{Index})", await subscriber.ReadAsync(1));
        await _server.PutAsync("/v1/catalog/deregister", """{"Node":"n1","ServiceID":"w1"}""");
        Assert.Equal($"-n1/w1@{Index}", await subscriber.ReadAsync(1));
        await RegisterAsync("w2", service: "renamed");
        Assert.Equal($"-n1/w2@{Index}", await subscriber.ReadAsync(1));
    }

    [Fact]
    public async Task Up_to_date_subscriber_resumes_without_a_snapshot()
    {
        using Subscriber first = _port.Subscribe("web");
        await first.ReadAsync(2);
        await RegisterAsync("w2");
        await first.ReadAsync(1);
        ulong last = Index;
        using Subscriber late = _port.Subscribe("web", last - 1);
        Assert.Equal($"NewSnapshotToFollow@0 +n1/w1@{last} +n1/w2@{last} EndOfSnapshot@{last}", await late.ReadAsync(4));

        using Subscriber resumed = _port.Subscribe("WEB", last);
        await Until.True(() => _port.Server.Subscribers == 3, "the server has the subscriber");
        Assert.False(resumed.HasBegun);
        await RegisterAsync("w3");
        Assert.Equal($"+n1/w3@{Index}", await late.ReadAsync(1));
        Assert.Equal($"+n1/w3@{Index}", await resumed.ReadAsync(1));
    }

    [Fact]
    public async Task Service_without_instances_gets_an_empty_snapshot_then_its_first_instance()
    {
        using Subscriber subscriber = _port.Subscribe("new");
        Assert.StartsWith("EndOfSnapshot@", await subscriber.ReadAsync(1), StringComparison.Ordinal);
        await RegisterAsync("x", service: "new");
        Assert.Equal($"+n1/x@{Index}", await subscriber.ReadAsync(1));
    }

    [Fact]
    public async Task Connect_topic_streams_proxy_instances()
    {
        using Subscriber subscriber = _port.Subscribe(new SubscribeRequest(SubscriptionTopic.ServiceHealthConnect, "web"));
        Assert.StartsWith("EndOfSnapshot@", await subscriber.ReadAsync(1), StringComparison.Ordinal);
        await RegisterAsync("px", service: "px", more: ""","Kind":"connect-proxy","Proxy":{"DestinationServiceName":"web"}""");
        Assert.Equal($"+n1/px@{Index}", await subscriber.ReadAsync(1));
        await RegisterAsync("px", service: "px", more: ""","Kind":"connect-proxy","Proxy":{"DestinationServiceName":"db"}""");
        Assert.Equal($"-n1/px@{Index}", await subscriber.ReadAsync(1));
    }

    [Fact]
    public async Task Snapshot_restore_closes_all_streams()
    {
        IStateCapture earlier = _server.Store.Capture();
        using Subscriber asleep = _port.Subscribe("web");
        await asleep.ReadAsync(2);
        await RegisterAsync("w2");
        _server.Store.Replace(earlier);
        Assert.Equal(Aborted, await asleep.StatusAsync());
        using Subscriber next = _port.Subscribe("web");
        Assert.Equal($"+n1/w1@{Index} EndOfSnapshot@{Index}", await next.ReadAsync(2));
    }

    [Theory]
    [InlineData(Secret, "")]
    [InlineData("", Secret)]
    public async Task Change_of_a_token_ends_its_streams_and_no_others(string changed, string unchanged)
    {
        var named = new AclToken { AccessorId = "11111111-5bf3-8935-a041-37f00f63a2c6", SecretId = Secret };
        var anonymous = new AclToken { AccessorId = AclToken.AnonymousId, SecretId = AclToken.AnonymousSecret };
        await SetTokenAsync(named);
        await SetTokenAsync(anonymous);
        AclToken token = changed == Secret ? named : anonymous;
        await using SubscriptionPort port = await SubscriptionPort.OpenAsync(_server.Store, "acl { enabled = true }");
        using Subscriber subscriber = port.Subscribe(new SubscribeRequest(SubscriptionTopic.ServiceHealth, "web", changed));
        using Subscriber other = port.Subscribe(new SubscribeRequest(SubscriptionTopic.ServiceHealth, "web", unchanged));
        await subscriber.ReadAsync(2);
        await other.ReadAsync(2);
        await SetTokenAsync(token with { Description = "changed" });
        Assert.Equal(Aborted, await subscriber.StatusAsync());
        await RegisterAsync("w2");
        Assert.Equal($"+n1/w2@{Index}", await other.ReadAsync(1));
    }

    [Theory]
    [InlineData("", 1, "3 Key is required")]
    [InlineData("web", 9, "2 unknown topic 9")]
    [InlineData("web", 0, "2 unknown topic Unknown")]
    public async Task Missing_key_or_unknown_topic_is_rejected(string key, int topic, string status) =>
        Assert.Equal(status, await _port.Subscribe(new SubscribeRequest((SubscriptionTopic)topic, key)).StatusAsync());

    [Theory]
    [InlineData("0000000002ffff", "13 grpc: failed to unmarshal the received message unexpected EOF")]
    [InlineData("00000000", "13 unexpected EOF")]
    [InlineData("0100000000", "13 grpc: compressed flag set with identity or empty encoding")]
    [InlineData("00ffffffff", "8 grpc: received message larger than max (4294967295 vs. 65536)")]
    public async Task Malformed_message_is_rejected(string body, string status) =>
        Assert.Equal(status, await _port.Call(SubscriptionPort.Path, Convert.FromHexString(body)).StatusAsync());

    [Theory]
    [InlineData("/subscribe.StateChangeSubscription/Nope", "12 unknown method Nope for service subscribe.StateChangeSubscription")]
    [InlineData("/other.Service/Subscribe", "12 unknown service other.Service")]
    public async Task Unknown_method_is_rejected(string path, string status) => Assert.Equal(status, await _port.Call(path, new byte[5]).StatusAsync());

    [Fact]
    public async Task Long_name_is_truncated_in_the_error()
    {
        string path = string.Concat(Enumerable.Repeat("%25", 4000));
        string status = await _port.Call($"/{path}/Subscribe", new byte[5]).StatusAsync();
        Assert.StartsWith("12 unknown service %2525%2525", status, StringComparison.Ordinal);
        Assert.Equal(4096 + "12 ".Length, status.Length);
    }

    [Fact]
    public async Task Connection_with_an_unsupported_protocol_is_closed()
    {
        await using NetworkStream wrong = await _port.ConnectAsync(8);
        await wrong.WriteAsync("GET / HTTP/1.1\r\nHost: x\r\n\r\n"u8.ToArray());
        await AssertClosedAsync(wrong);
        await using SubscriptionPort off = await SubscriptionPort.OpenAsync(_server.Store, "rpc { enable_streaming = false }");
        await using NetworkStream rejected = await off.ConnectAsync(8);
        await rejected.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\x06\x04\0\0\0\0\0\0\x02\0\0\0\0"u8.ToArray());
        await AssertClosedAsync(rejected);
    }

    [Fact]
    public async Task Disconnected_subscribers_leak_no_state()
    {
        Subscriber[] subscribers = [.. Enumerable.Range(0, 20).Select(i => _port.Subscribe(i % 2 == 0 ? "web" : "other" + i))];
        foreach (Subscriber subscriber in subscribers) await subscriber.NextAsync();
        Assert.Equal(11, _port.Server.Services);
        foreach (Subscriber subscriber in subscribers) subscriber.Dispose();
        await Until.True(() => _port.Server.Services == 0);
    }

    [Fact]
    public async Task Stalled_subscriber_is_reset_and_does_not_block_others()
    {
        using Subscriber idle = _port.Subscribe("web");
        using Subscriber busy = _port.Subscribe("web");
        await idle.ReadAsync(2);
        await busy.ReadAsync(2);
        string padding = new('x', 2000);
        for (int i = 0; i < 2 * ServiceEvents.EventsMax; i++)
        {
            await RegisterAsync("w1", more: $$$""","Tags":["{{{i}}}{{{padding}}}"]""");
            Assert.Equal($"+n1/w1@{Index}", await busy.ReadAsync(1));
        }

        Assert.Equal(Aborted, await idle.StatusAsync());
    }

    private static async Task AssertClosedAsync(NetworkStream stream)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        try
        {
            Assert.Equal(0, await stream.ReadAsync(new byte[1], limit.Token));
        }
        catch (IOException)
        {
            // Closing a connection with unread bytes causes a TCP reset.
        }
    }

    [Fact]
    public async Task Newly_started_server_streams_nothing_until_it_has_caught_up()
    {
        _server.Raft.Role = RaftRole.Follower;
        _server.Raft.LastContact = null;
        await using SubscriptionPort started = await SubscriptionPort.OpenAsync(_server.Store, new LeaderGate(_server).AwaitStaleAsync);
        using Subscriber rejected = started.Subscribe("web");
        Assert.Equal("14 No cluster leader", await rejected.StatusAsync());
        using Subscriber early = started.Subscribe("web");
        _server.Raft.LastContact = FakeConsensus.Ago(seconds: 0);
        Assert.Equal($"+n1/w1@{Index} EndOfSnapshot@{Index}", await early.ReadAsync(2));
    }

    [Fact]
    public async Task Subscription_to_another_datacenter_is_forwarded()
    {
        SubscriptionPort there = await SubscriptionPort.OpenAsync(_server.Store, "datacenter = \"dc2\"");
        _port.Others.Add("dc2", "down", Loopback.ClosedPort());
        _port.Others.Add("dc2", "s2", there.Address);
        var request = new SubscribeRequest(SubscriptionTopic.ServiceHealth, "web", Datacenter: "dc2");
        using Subscriber subscriber = _port.Subscribe(request);
        Assert.Equal($"+n1/w1@{Index} EndOfSnapshot@{Index}", await subscriber.ReadAsync(2));
        Assert.Equal(["down"], _port.Others.Failed);
        await RegisterAsync("w2");
        Assert.Equal($"+n1/w2@{Index}", await subscriber.ReadAsync(1));
        // An error from the remote server is passed through unchanged.
        using Subscriber rejected = _port.Subscribe(request with { Key = "" });
        Assert.Equal("3 Key is required", await rejected.StatusAsync());
        await there.DisposeAsync();
        Assert.StartsWith("14 ", await subscriber.StatusAsync(), StringComparison.Ordinal);
        using Subscriber nowhere = _port.Subscribe(request with { Datacenter = "dc3" });
        Assert.Equal("14 No path to datacenter", await nowhere.StatusAsync());
    }

    private async Task RegisterAsync(string id, string service = "web", string more = "")
    {
        Reply reply = await _server.PutAsync(
            "/v1/catalog/register",
            $$$"""{"Node":"n1","Address":"10.0.0.1","Service":{"ID":"{{{id}}}","Service":"{{{service}}}","Port":80{{{more}}}}}""");
        Assert.Equal("true", reply.Body);
    }

    private async Task SetTokenAsync(AclToken token)
    {
        var command = new ArrayBufferWriter<byte>();
        command.Write([(byte)CommandType.AclTokenSet]);
        AclTokenSetRequestCodec.Write(new MsgPackWriter(command), new AclTokenSetRequest { Tokens = [token] });
        await _server.Raft.ProposeAsync(command.WrittenSpan.ToArray());
    }
}
