using System.Globalization;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Transport;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Consensus.Tests.Transport;

/// <summary>Servers with different cluster IDs, or below the state level of the log, reject each other's requests.</summary>
public sealed class GreetingTests : IDisposable
{
    private const string Sender = "10.0.0.1:8300";

    private readonly TimerWheel _timers = new();

    public void Dispose() => _timers.Dispose();

    [Theory]
    [InlineData("a", "a", true)]
    [InlineData("a", "", true)]
    [InlineData("", "a", true)]
    [InlineData("a", "b", false)]
    public Task Requests_pass_unless_both_cluster_IDs_are_set_and_differ(string sender, string receiver, bool passes) =>
        SendAsync(new TestPeerPolicy(sender), new TestPeerPolicy(receiver), passes);

    [Theory]
    [InlineData("a", true)]
    [InlineData("", false)]
    public Task Unknown_sender_passes_only_with_the_cluster_ID(string sender, bool passes) =>
        SendAsync(new TestPeerPolicy(sender), new TestPeerPolicy("a") { UnknownAddress = Sender }, passes);

    [Theory]
    [InlineData("fenced", null)]
    [InlineData(null, "fenced")]
    public Task Fenced_server_exchanges_no_requests(string? sender, string? receiver) =>
        SendAsync(new TestPeerPolicy("a") { FenceReason = sender }, new TestPeerPolicy("a") { FenceReason = receiver }, passes: false);

    [Theory]
    [InlineData(1, 0, 0, 0, true)]
    [InlineData(0, 0, 1, 0, true)]
    [InlineData(1, 1, 1, 1, true)]
    [InlineData(1, 1, 0, 0, false)]
    [InlineData(0, 0, 1, 1, false)]
    public Task Requests_pass_unless_a_peer_is_below_the_required_level(int sender, int senderNeeds, int receiver, int receiverNeeds, bool passes) =>
        SendAsync(
            new TestPeerPolicy("a") { Level = sender, RequiredLevel = senderNeeds },
            new TestPeerPolicy("a") { Level = receiver, RequiredLevel = receiverNeeds },
            passes);

    [Fact]
    public async Task Open_connection_carries_no_entries_after_the_level_is_raised_above_its_peer()
    {
        var sender = new TestPeerPolicy("a") { Level = 1 };
        CollectingInbox requester = new(), responding = new() { Handler = static _ => new AppendResponse(3, 1, Success: true, NoRetryBackoff: false) };
        await using RaftPort port = new(_timers);
        await using RaftTransport receiving = Transports.New(_timers, peers: new TestPeerPolicy("a"));
        await using RaftTransport sending = Transports.New(_timers, peers: sender);
        ((IRaftTransport)receiving).Start(responding);
        port.Serve = connection => receiving.ServeAsync(connection);
        ((IRaftTransport)sending).Start(requester);
        var append = new PeerRequest(new(Suffrage.Voter, "p", port.Address), new AppendRequest(3, Sender, 1, 1, [], 0, 1, Heartbeat: false));
        ((IRaftTransport)sending).Send(append);
        await Until.True(() => requester.Responses.Count == 1, "the first reply");

        sender.RequiredLevel = 1;
        ((IRaftTransport)sending).Send(append);
        await Until.True(() => requester.Failures.Count == 1, "the second request fails");
        Assert.Single(responding.Requests);
    }

    [Theory]
    [InlineData("", 0, false)]
    [InlineData("a", 0, true)]
    [InlineData("", 1, true)]
    public Task Version_is_checked_only_for_a_peer_without_a_greeting(string cluster, int level, bool passes) =>
        SendAsync(new TestPeerPolicy(cluster) { Level = level }, new TestPeerPolicy("") { VersionError = "too new" }, passes);

    [Fact]
    public async Task Open_connection_carries_no_entries_after_its_peer_turns_out_to_be_incompatible()
    {
        var receiver = new TestPeerPolicy("");
        CollectingInbox requester = new(), responding = new() { Handler = static _ => new AppendResponse(3, 1, Success: true, NoRetryBackoff: false) };
        await using RaftPort port = new(_timers);
        await using RaftTransport receiving = Transports.New(_timers, peers: receiver);
        await using RaftTransport sending = Transports.New(_timers, peers: new TestPeerPolicy(""));
        ((IRaftTransport)receiving).Start(responding);
        port.Serve = connection => receiving.ServeAsync(connection);
        ((IRaftTransport)sending).Start(requester);
        var append = new PeerRequest(new(Suffrage.Voter, "p", port.Address), new AppendRequest(3, Sender, 1, 1, [], 0, 1, Heartbeat: false));
        ((IRaftTransport)sending).Send(append);
        await Until.True(() => requester.Responses.Count == 1, "the first reply");

        receiver.VersionError = "too new";
        ((IRaftTransport)sending).Send(append);
        await Until.True(() => requester.Failures.Count == 1, "the second request fails");
        Assert.Single(responding.Requests);
    }

    [Fact]
    public async Task Rejected_sender_learns_the_cluster_of_the_receiver()
    {
        var sender = new TestPeerPolicy("a");
        await SendAsync(sender, new TestPeerPolicy("b"), passes: false);
        Assert.Equal(["b"], sender.OtherClusters.Distinct());
    }

    private async Task SendAsync(TestPeerPolicy sender, TestPeerPolicy receiver, bool passes)
    {
        CollectingInbox requester = new(), responding = new() { Handler = static _ => new VoteResponse(3, Granted: true) };
        await using RaftPort port = new(_timers);
        await using RaftTransport receiving = Transports.New(_timers, peers: receiver);
        await using RaftTransport sending = Transports.New(_timers, peers: sender);
        ((IRaftTransport)receiving).Start(responding);
        port.Serve = connection => receiving.ServeAsync(connection);
        ((IRaftTransport)sending).Start(requester);
        RaftServer peer = new(Suffrage.Voter, "p", port.Address);
        RaftRequest[] requests =
        [
            new VoteRequest(3, Sender, 7, 2), new PreVoteRequest(3, Sender, 7, 2),
            new AppendRequest(3, Sender, 0, 0, [], 0, 0, Heartbeat: true),
            new AppendRequest(3, Sender, 1, 1, [], 0, 1, Heartbeat: false),
        ];
        if (passes) requests = requests[..1];
        foreach (RaftRequest request in requests) ((IRaftTransport)sending).Send(new PeerRequest(peer, request));
        await Until.True(
            () => requester.Responses.Count + requester.Failures.Count == requests.Length,
            string.Create(CultureInfo.InvariantCulture, $"{requests.Length} outcomes"));
        Assert.Equal(passes ? 1 : 0, responding.Requests.Count);
        Assert.Equal(passes ? 0 : requests.Length, requester.Failures.Count);
    }
}
