using System.Net;
using System.Net.Sockets;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Wire.Security;

namespace Consul.Fast.Gossip.Tests.Node;

/// <summary>Existing members log a new node's join problems with Consul's messages, because operators look there.</summary>
public sealed class SignalTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly NodeFixture _fixture = new(output);

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync() => await _fixture.StopAsync();

    [Fact]
    public async Task Wrong_and_missing_keys_are_reported()
    {
        GossipNode member = await _fixture.StartAsync(NodeFixture.Options("a", new Keyring(GossipKey.Generate())));
        GossipNode wrong = await _fixture.StartAsync(NodeFixture.Options("b", new Keyring(GossipKey.Generate())));
        Assert.Equal(0, (await NodeFixture.JoinAsync(wrong, member)).Joined);
        await _fixture.LoggedAsync("a Error: memberlist: failed to receive: No installed keys could decrypt the message from=127.0.0.1:");
        GossipNode plain = await _fixture.StartAsync(NodeFixture.Options("c"));
        Assert.Equal(0, (await NodeFixture.JoinAsync(plain, member)).Joined);
        await _fixture.LoggedAsync(
            "a Error: memberlist: failed to receive: Encryption is configured but remote state is not encrypted from=127.0.0.1:");
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        await socket.SendToAsync(new byte[64], SocketFlags.None, member.Advertised);
        await _fixture.LoggedAsync(
            "a Error: memberlist: Decrypt packet failed: No installed keys could decrypt the message from=127.0.0.1:");
    }

    [Fact]
    public async Task Name_conflict_is_reported_with_both_addresses()
    {
        GossipNode[] pool = await _fixture.PoolAsync(2);
        GossipNode second = await _fixture.StartAsync(NodeFixture.Options("b") with { Tags = [new("role", "other")] });
        await NodeFixture.JoinAsync(second, pool[0]);
        (IPEndPoint mine, IPEndPoint theirs) = (pool[1].Advertised, second.Advertised);
        await _fixture.LoggedAsync($"a Error: memberlist: Conflicting address for b. Mine: {mine} Theirs: {theirs} Old state: 0");
        await _fixture.LoggedAsync($"a Warning: serf: Name conflict for 'b' both {mine} and {theirs} are claiming");
        await _fixture.LoggedAsync(
            $"b Error: serf: Node name conflicts with another node at {mine}. Names must be unique! (Resolution enabled: true)");
    }

    [Fact]
    public async Task Rejected_merge_is_reported_with_its_source_address()
    {
        GossipNode member = await _fixture.StartAsync(NodeFixture.Options("a") with { Admission = new OnlyMyself() });
        GossipNode newcomer = await _fixture.StartAsync(NodeFixture.Options("b"));
        await NodeFixture.JoinAsync(newcomer, member);
        await _fixture.LoggedAsync("a Error: memberlist: Failed push/pull merge: Member 'b' is not wanted from=127.0.0.1:");
        Assert.Single(member.Members);
    }
}
