using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Tests.Wire;
using Consul.Fast.Consensus.Transport;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Consensus.Tests.Transport;

/// <summary>Recorded requests, replayed over a connection, get the recorded responses byte for byte.</summary>
public sealed class RecordedRequestTests : IDisposable
{
    private readonly TimerWheel _timers = new();

    public static TheoryData<string> Exchanges => Recorded.Names(Recorded.Exchanges);

    public static TheoryData<string> Errors => Recorded.Names(Recorded.Errors);

    public void Dispose() => _timers.Dispose();

    /// <summary>Like the recorded server, this one is the sole leader in term 2 and has 8 entries.</summary>
    [Theory]
    [MemberData(nameof(Errors))]
    public async Task Unusual_request_gets_the_recorded_response(string name)
    {
        Recorded recorded = Recorded.Errors.Single(error => error.Name == name);
        await using LiveServer server = new("a", _timers);
        await server.Node.StartAsync(new ClusterConfiguration([server.Server]));
        await Until.True(() => server.IsLeader, "leadership");
        while (server.Node.Status.LastLogIndex < 8) await server.Node.BarrierAsync();
        Assert.Equal((2UL, 8UL), (server.Node.Status.Term, server.Node.Status.LastLogIndex));

        using RawPeer peer = await RawPeer.DialAsync(server.Port.Port);
        await peer.SendAsync(recorded.Request);
        if (recorded.Response.Length == 0)
        {
            Assert.True(await peer.IsClosedAsync());
            return;
        }

        Assert.Equal(Convert.ToHexString(recorded.Response), Convert.ToHexString((await peer.RespondAsync())!));
        // The whole request was consumed, so the connection is still usable.
        await peer.SendAsync(Recorded.Errors[0].Request);
        Assert.Equal(Recorded.Errors[0].Response, await peer.RespondAsync());
    }

    /// <summary>The responses are scripted; only the transport's encoding and framing are tested.</summary>
    [Theory]
    [MemberData(nameof(Exchanges))]
    public async Task Exchange_has_the_recorded_bytes(string name)
    {
        Recorded recorded = Recorded.Exchange(name);
        ScriptedInbox inbox = new(recorded);
        await using RaftPort port = new(_timers);
        await using RaftTransport transport = Transports.New(_timers);
        ((IRaftTransport)transport).Start(inbox);
        port.Serve = connection => transport.ServeAsync(connection);

        using RawPeer peer = await RawPeer.DialAsync(port.Port);
        await peer.SendAsync(recorded.Request);
        byte[] state = new byte[inbox.Size];
        new Random(1).NextBytes(state);
        await peer.SendAsync(state);
        Assert.Equal(Convert.ToHexString(recorded.Response), Convert.ToHexString((await peer.RespondAsync())!));
        Assert.Equal(state, inbox.State);
    }

    /// <summary>Replies with the recorded response.</summary>
    private sealed class ScriptedInbox : IRaftInbox
    {
        private readonly RaftResponse _response;

        public ScriptedInbox(Recorded recorded)
        {
            MsgPackReader reader = new(recorded.Response);
            Assert.Equal("", reader.ReadString());
            Assert.True(Consensus.Wire.ResponseCodec.TryRead(
                (Consensus.Wire.RaftRpc)recorded.Request[0], recorded.Response.AsSpan(reader.Consumed), out _response));
            Size = recorded.Name == "install-snapshot" ? 21135 : 0;
        }

        public int Size { get; }

        public byte[] State { get; private set; } = [];

        public void OnRequest(RaftRequest request, IRaftReply reply) => reply.Reply(_response);

        public void OnSnapshot(InstallSnapshotRequest request, Stream state, IRaftReply reply) => _ = ReadAsync(state, reply);

        public void OnResponse(string peerId, string address, RaftRequest request, RaftResponse response) => Assert.Fail("nothing was sent");

        public void OnFailed(string peerId, RaftRequest request) => Assert.Fail("nothing was sent");

        private async Task ReadAsync(Stream state, IRaftReply reply)
        {
            using MemoryStream whole = new();
            await state.CopyToAsync(whole);
            State = whole.ToArray();
            reply.Reply(_response);
        }
    }
}
