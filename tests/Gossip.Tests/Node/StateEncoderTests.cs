using System.Net;
using System.Text;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Transport;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Gossip.Wire.Streams;
using Consul.Fast.Net.Datagrams;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Gossip.Tests.Node;

/// <summary>The test runs the encoder's inbox, and so decides when a round ends.</summary>
public sealed class StateEncoderTests : IAsyncLifetime
{
    private readonly LoopInbox _inbox = new(static () => { });
    private readonly NodeLoop _loop;
    private readonly StateEncoder _encoder;
    private readonly GossipAddress _address;

    public StateEncoderTests()
    {
        GossipNodeOptions options = NodeFixture.Options("self");
        IDatagramEndpoint endpoint = options.Network.BindUdp(
            new DatagramOptions { LocalEndPoint = new IPEndPoint(IPAddress.Loopback, 0) }, NullLogger.Instance);
        _address = AddressConversion.From(endpoint.LocalEndPoint);
        GossipCoreSettings settings = new(
            options.Swim, options.Serf, "self"u8.ToArray(), _address, [], VersionVector.Consul, _address.Port, Seed: 1);
        _loop = new NodeLoop(options, settings, endpoint, snapshot: null, NullLogger.Instance);
        _encoder = new StateEncoder(_loop.Core, _inbox, new WireSettings());
    }

    public async ValueTask InitializeAsync() => await _loop.StartAsync();

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    [Fact]
    public async Task Joins_during_a_round_share_the_next_which_has_each_record_from_before_its_merge()
    {
        Task<ReadOnlyMemory<byte>> first = await JoinAsync("restarted", incarnation: 5);
        Task<ReadOnlyMemory<byte>> second = await JoinAsync("restarted", incarnation: 6), third = await JoinAsync("new", incarnation: 1);
        Task<ReadOnlyMemory<byte>> periodic = await _loop.OnLoop(() => _encoder.EncodeAsync(isJoin: false, isReply: true));
        Assert.Equal("join: self 1", Describe(await first));

        await EndRoundAsync();
        Assert.True((await second).Equals(await third), "the same memory");
        Assert.Equal("join: restarted 5, self 1", Describe(await second));

        await EndRoundAsync();
        Assert.Equal("periodic: new 1, restarted 6, self 1", Describe(await periodic));
    }

    [Fact]
    public async Task Exception_in_one_merge_fails_only_that_request()
    {
        _ = await JoinAsync("first", incarnation: 1);
        Task<ReadOnlyMemory<byte>> broken = await _loop.OnLoop(() => _encoder.EncodeAsync(true, true, static () => throw new InvalidOperationException()));
        Task<ReadOnlyMemory<byte>> other = await JoinAsync("other", incarnation: 1);

        await EndRoundAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(() => broken);
        Assert.Equal("join: first 1, self 1", Describe(await other));
    }

    [Fact]
    public async Task Every_round_sends_the_bytes_of_a_fresh_encoding_whatever_changed_since_the_previous_round()
    {
        ReadOnlyMemory<byte> name = NodeFixture.Bytes("other");
        var alive = new Alive(1, name, _address, default, VersionVector.Consul);
        Action[] changes =
        [
            () => _loop.Core.OnAlive(_loop.Now, alive, _address),
            () => _loop.Core.OnAlive(_loop.Now, alive with { Incarnation = 2, Meta = NodeFixture.Bytes("tags") }, _address),
            () => _loop.Core.OnUserEvent(_loop.Now, new SerfUserEvent(9, name, default, CC: false), name),
            // The following event and the second intent leave the clocks unchanged.
            () => _loop.Core.OnUserEvent(_loop.Now, new SerfUserEvent(9, name, name, CC: false), name),
            () => _loop.Core.OnJoinIntent(_loop.Now, new JoinIntent(20, NodeFixture.Bytes("unknown")), name),
            () => _loop.Core.OnJoinIntent(_loop.Now, new JoinIntent(10, name), name),
            () => _loop.Core.OnDead(_loop.Now, new Dead(2, name, name)),
        ];
        foreach (Action change in changes)
        {
            await AssertFreshAsync(change, isJoin: false);
            await AssertFreshAsync(static () => { }, isJoin: false);
        }

        await AssertFreshAsync(static () => { }, isJoin: true);
    }

    private async Task AssertFreshAsync(Action change, bool isJoin)
    {
        (Task<ReadOnlyMemory<byte>> message, PushPullState state) = await _loop.OnLoop(() =>
        {
            change();
            return (_encoder.EncodeAsync(isJoin, isReply: true), _loop.Core.LocalState(new PushPullBuffer(), isJoin));
        });
        Assert.Equal(new StreamMessageWriter(new WireSettings(), null).Write(state, isReply: true).ToArray(), (await message).ToArray());
        await EndRoundAsync();
    }

    private static string Describe(ReadOnlyMemory<byte> message)
    {
        using StreamMessageReader reader = new(new WireSettings(), cipher: null, isReply: true);
        Assert.Equal(StreamStatus.Complete, reader.Append(message.Span));
        Assert.True(PushPullDecoder.TryDecode(reader.Message, new DecodeScratch(), out PushPullState state));
        IEnumerable<string> nodes = state.Nodes.ToArray().Select(static node => $"{Encoding.UTF8.GetString(node.Name.Span)} {node.Incarnation}");
        return $"{(state.IsJoin ? "join" : "periodic")}: {string.Join(", ", nodes.Order(StringComparer.Ordinal))}";
    }

    private Task<Task<ReadOnlyMemory<byte>>> JoinAsync(string name, uint incarnation)
    {
        PushNodeState[] nodes = [new(NodeFixture.Bytes(name), _address, default, incarnation, NodeState.Alive, VersionVector.Consul)];
        var state = new PushPullState(IsJoin: true, nodes, HasUserState: false, default);
        return _loop.OnLoop(() => _encoder.EncodeAsync(isJoin: true, isReply: true, () => _loop.Core.OnPushPullRequest(_loop.Now, state)));
    }

    private Task EndRoundAsync() => Until.True(() => _loop.OnLoop(() =>
    {
        if (_inbox.TryTake(out ILoopWork? work)) work.Run();
        return work is not null;
    }));
}
