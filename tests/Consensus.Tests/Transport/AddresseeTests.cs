using System.Buffers;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Tests.Fakes;
using Consul.Fast.Consensus.Transport;
using Consul.Fast.Consensus.Wire;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Consensus.Tests.Transport;

/// <summary>The greeting names the server that a connection is meant for. The receiver is a Raft node with the ID a.</summary>
public sealed class AddresseeTests : IDisposable
{
    private const string Sender = "10.0.0.1:8300";
    private const string Accepted = RaftWire.UnsupportedProtocol + "; state level 0";
    private const string Rejected = "this address now belongs to server a, not to b";

    private static readonly AppendRequest s_heartbeat = new(3, Sender, 0, 0, null, 0, 0, Heartbeat: true);

    private readonly TimerWheel _timers = new(new FakeTimeProvider());

    public void Dispose() => _timers.Dispose();

    [Theory]
    [InlineData("a", Accepted)]
    [InlineData("", Accepted)]
    [InlineData("b", Rejected)]
    public async Task Listed_server_accepts_only_its_own_ID_or_none(string addressee, string reply)
    {
        await using LiveServer server = await StartAsync(isListed: true);
        using RawPeer peer = await RawPeer.DialAsync(server.Port.Port);
        Assert.Equal(reply, await GreetAsync(peer, addressee));
        // A probe has the form of a greeting without an addressee.
        await CallAsync(peer, RequestEncoder.WriteProbe);
        Assert.Equal(reply == Accepted ? "" : Rejected, await CallAsync(peer, static output => RequestEncoder.Write(output, s_heartbeat)));
    }

    [Fact]
    public async Task Empty_server_replies_for_its_predecessor_until_it_is_listed_and_a_leader_uses_its_own_ID()
    {
        await using LiveServer server = await StartAsync(isListed: false);
        using RawPeer peer = await RawPeer.DialAsync(server.Port.Port);
        Assert.Equal(Accepted, await GreetAsync(peer, "b"));
        await AppendConfigurationAsync(server, peer, 1, CoreFixture.Cluster("b", "c"));
        await AppendConfigurationAsync(server, peer, 2, CoreFixture.Cluster("a", "c"));

        using RawPeer other = await RawPeer.DialAsync(server.Port.Port);
        Assert.Equal("this address now belongs to server a, not to c", await GreetAsync(other, "c"));
        Assert.Equal(Accepted, await GreetAsync(other, "b"));
        Assert.Equal(Accepted, await GreetAsync(other, "a"));
        Assert.Equal("", await CallAsync(other, static output => RequestEncoder.Write(output, new PreVoteRequest(4, Sender, 2, 3))));
        Assert.Equal("", await CallAsync(peer, static output => RequestEncoder.Write(output, s_heartbeat)));

        Assert.Equal("", await CallAsync(other, static output => RequestEncoder.Write(output, s_heartbeat)));
        Assert.Equal(Rejected, await CallAsync(peer, static output => RequestEncoder.Write(output, s_heartbeat)));
    }

    [Fact]
    public async Task Removed_server_replies_for_no_other_even_after_a_restart()
    {
        LiveServer removed = await StartAsync(isListed: false);
        await using (removed)
        {
            using RawPeer leader = await RawPeer.DialAsync(removed.Port.Port);
            await AppendConfigurationAsync(removed, leader, 1, CoreFixture.Cluster("a", "b", "c"));
            await AppendConfigurationAsync(removed, leader, 2, CoreFixture.Cluster("b", "c"));
            await AppendConfigurationAsync(removed, leader, 3, CoreFixture.Cluster("b", "c", "d"));
            Assert.Equal(Rejected, await GreetAsync(leader, "b"));
        }

        await using LiveServer server = new("a", _timers, log: removed.Log);
        await server.Node.StartAsync();
        using RawPeer peer = await RawPeer.DialAsync(server.Port.Port);
        Assert.Equal(Rejected, await GreetAsync(peer, "b"));
        Assert.Equal(Accepted, await GreetAsync(peer, "a"));
    }

    [Fact]
    public async Task Restarted_server_knows_its_configuration_before_its_first_request()
    {
        LiveServer stopped = await StartAsync(isListed: true);
        await stopped.DisposeAsync();
        await using LiveServer server = new("a", _timers, log: stopped.Log);
        using RawPeer peer = await RawPeer.DialAsync(server.Port.Port);
        Task<string> reply = GreetAsync(peer, "b");
        await server.Node.StartAsync();
        Assert.Equal(Rejected, await reply);
    }

    [Fact]
    public async Task No_kind_of_request_reaches_another_server()
    {
        await using LiveServer server = await StartAsync(isListed: true);
        CollectingInbox inbox = await SendEachKindAsync(new RaftServer(Suffrage.Voter, "b", server.Port.Address), dialed: null);
        Assert.Empty(inbox.Responses);
        Assert.Equal(1ul, server.Node.Status.Term);
    }

    [Fact]
    public async Task Each_reply_is_reported_with_the_address_that_was_dialed()
    {
        await using LiveServer server = await StartAsync(isListed: false);
        CollectingInbox inbox = await SendEachKindAsync(new RaftServer(Suffrage.Voter, "a", "stored:8300"), server.Port.Address);
        Assert.Contains(inbox.Responses, static each => each.Request is AppendRequest { Heartbeat: false });
        Assert.Contains(inbox.Responses, static each => each.Request is VoteRequest);
        Assert.Equal([server.Port.Address], inbox.ReplyAddresses.Distinct());
    }

    private static Task<string> GreetAsync(RawPeer peer, string addressee) =>
        CallAsync(peer, output => RequestEncoder.WriteGreeting(output, addressee, cluster: "", level: 1));

    /// <summary>Returns the error in the reply.</summary>
    private static async Task<string> CallAsync(RawPeer peer, Action<IBufferWriter<byte>> write)
    {
        ArrayBufferWriter<byte> request = new();
        write(request);
        await peer.SendAsync(request.WrittenMemory);
        return new MsgPackReader(await peer.RespondAsync()).ReadString();
    }

    /// <summary>The other voter has an address without a port, so it is never dialed.</summary>
    private async Task<LiveServer> StartAsync(bool isListed)
    {
        LiveServer server = new("a", _timers);
        await server.Node.StartAsync(isListed ? new([server.Server, new RaftServer(Suffrage.Voter, "b", "nowhere")]) : null);
        return server;
    }

    private async Task<CollectingInbox> SendEachKindAsync(RaftServer peer, string? dialed)
    {
        CollectingInbox inbox = new();
        await using RaftTransport transport = Transports.New(_timers, getAddress: _ => dialed, peers: new TestPeerPolicy("") { Level = 1 });
        ((IRaftTransport)transport).Start(inbox);
        RaftRequest[] requests =
        [
            new VoteRequest(3, Sender, 7, 2), new PreVoteRequest(3, Sender, 7, 2), s_heartbeat,
            new AppendRequest(3, Sender, 1, 1, [], 0, 1), new TimeoutNowRequest(3),
        ];
        foreach (RaftRequest request in requests) ((IRaftTransport)transport).Send(new PeerRequest(peer, request));
        await Until.True(() => inbox.Responses.Count + inbox.Failures.Count == requests.Length, "all results");
        return inbox;
    }

    private static async Task AppendConfigurationAsync(LiveServer server, RawPeer peer, ulong index, ClusterConfiguration configuration)
    {
        Assert.Equal("", await CallAsync(peer, output =>
        {
            RequestEncoder.WriteAppendHead(output, 1);
            LogEntryCodec.Write(new(output), new LogEntry(index, 3, EntryType.Configuration, ConfigurationCodec.Encode(configuration)));
            RequestEncoder.WriteAppendTail(output, new AppendRequest(3, Sender, index - 1, index == 1 ? 0ul : 3ul, null, 1, 0));
        }));
        await Until.True(() => server.Node.Configuration.Index == index, "the configuration");
    }
}
