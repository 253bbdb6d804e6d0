using System.Buffers;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Tests.Wire;
using Consul.Fast.Consensus.Transport;
using Consul.Fast.Consensus.Wire;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Consensus.Tests.Transport;

/// <summary>Connections from peers that violate the protocol.</summary>
[Collection(nameof(AllocationTests))]
public sealed class ServeTests : IAsyncDisposable
{
    private readonly TimerWheel _timers = new();
    private readonly CollectingInbox _inbox = new();
    private readonly RaftPort _port;
    private readonly RaftTransport _transport;

    public ServeTests()
    {
        _port = new RaftPort(_timers);
        _transport = Transports.New(_timers);
        ((IRaftTransport)_transport).Start(_inbox);
        _port.Serve = connection => _transport.ServeAsync(connection);
    }

    public static TheoryData<string> Garbage => new()
    {
        "ff", "c1", "0980", "00c1", "00ff", "0001", "00dfffffffff", "00dbffffffff", "00db10000001", "0081db7fffffff",
        "0087a7456e7472696573ddffffffff",
        "0087a7456e7472696573dcffff", "0081a45465726dff", "0081a45465726da161", "01df00ffffff", "0281a453697a65ff", "04db00200000",
    };

    public async ValueTask DisposeAsync()
    {
        await _transport.DisposeAsync();
        await _port.DisposeAsync();
        _timers.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Wait_for_the_node_ends_at_a_stop_or_at_the_timeout(bool stops)
    {
        await using RaftTransport unstarted = Transports.New(_timers, timeout: stops ? TimeSpan.FromHours(1) : TimeSpan.FromSeconds(0.05));
        _port.Serve = connection => unstarted.ServeAsync(connection, new CancellationToken(canceled: stops));
        using RawPeer peer = await RawPeer.DialAsync(_port.Port);
        Assert.True(await peer.IsClosedAsync());
    }

    [Theory]
    [MemberData(nameof(Garbage))]
    public async Task Garbage_closes_the_connection_without_a_response(string hex)
    {
        using RawPeer peer = await RawPeer.DialAsync(_port.Port);
        await peer.SendAsync(Convert.FromHexString(hex));
        if (hex.StartsWith("0087", StringComparison.Ordinal) || hex == "00db10000001") peer.ShutdownSend();
        Assert.True(await peer.IsClosedAsync());
        Assert.Empty(_inbox.Requests);
    }

    /// <summary>A declared length allocates no memory until the data arrives, however many connections declare one.</summary>
    [Fact]
    public Task Declared_length_is_not_preallocated() => OwnProcess.RunAsync(static async () =>
    {
        await using var served = new ServeTests();
        long before = OwnProcess.Held();
        List<RawPeer> peers = [];
        for (int i = 0; i < 50; i++)
        {
            RawPeer peer = await RawPeer.DialAsync(served._port.Port);
            await peer.SendAsync(Convert.FromHexString("0081a744617461" + "db0f000000"));
            peers.Add(peer);
        }

        await Until.True(() => served._port.Connections.Count == 50, "the connections");
        Assert.InRange(OwnProcess.Held() - before, 0, 50 * 512 * 1024);
        foreach (RawPeer peer in peers) peer.Dispose();
    });

    [Fact]
    public async Task Responses_to_requests_before_garbage_are_sent()
    {
        _inbox.Handler = static _ => new VoteResponse(2, Granted: false);
        Recorded vote = Recorded.Exchange("request-vote");
        using RawPeer peer = await RawPeer.DialAsync(_port.Port);
        await peer.SendAsync((byte[])[.. vote.Request, .. vote.Request, 9, 0x80]);
        Assert.NotNull(await peer.RespondAsync());
        Assert.NotNull(await peer.RespondAsync());
        Assert.True(await peer.IsClosedAsync());
    }

    [Fact]
    public async Task Request_sent_byte_by_byte_is_decoded()
    {
        _inbox.Handler = static _ => new AppendResponse(2, 27, Success: true);
        Recorded recorded = Recorded.Exchange("append-kv-set");
        using RawPeer peer = await RawPeer.DialAsync(_port.Port);
        foreach (byte each in recorded.Request) await peer.SendAsync(new[] { each });
        Assert.Equal(recorded.Response, await peer.RespondAsync());
    }

    [Fact]
    public async Task Pipelined_requests_awaiting_a_response_are_bounded()
    {
        Recorded vote = Recorded.Exchange("request-vote");
        using RawPeer peer = await RawPeer.DialAsync(_port.Port);
        byte[] many = [.. Enumerable.Range(0, 1000).SelectMany(_ => vote.Request)];
        await peer.SendAsync(many);
        await Until.True(() => _inbox.Requests.Count == 128, "as many as a pipeline holds");
        _inbox.Handler = static _ => new VoteResponse(2, Granted: false);
        foreach ((RaftRequest _, IRaftReply reply) in _inbox.Requests.ToArray()) reply.Reply(new VoteResponse(2, Granted: false));
        for (int i = 0; i < 1000; i++) Assert.NotNull(await peer.RespondAsync());
        Assert.Equal(1000, _inbox.Requests.Count);
    }

    [Fact]
    public async Task Rest_of_a_rejected_snapshot_is_skipped()
    {
        _inbox.Receive = static (_, _) => Task.FromResult<RaftResponse>(new InstallSnapshotResponse(7, Success: false));
        _inbox.Handler = static _ => new VoteResponse(2, Granted: false);
        using RawPeer peer = await RawPeer.DialAsync(_port.Port);
        await peer.SendAsync(Recorded.Exchange("install-snapshot").Request);
        await peer.SendAsync(new byte[21135]);
        await peer.SendAsync(Recorded.Exchange("request-vote").Request);
        Assert.Equal(Bytes(new InstallSnapshotResponse(7, Success: false)), await peer.RespondAsync());
        Assert.Equal(Bytes(new VoteResponse(2, Granted: false)), await peer.RespondAsync());
    }

    [Fact]
    public async Task Truncated_snapshot_is_a_read_error()
    {
        TaskCompletionSource<Exception?> seen = new();
        _inbox.Receive = async (_, state) =>
        {
            seen.SetResult(await Record.ExceptionAsync(() => state.CopyToAsync(Stream.Null)));
            return new InstallSnapshotResponse(2, Success: false);
        };
        using (RawPeer peer = await RawPeer.DialAsync(_port.Port))
        {
            await peer.SendAsync(Recorded.Exchange("install-snapshot").Request);
            await peer.SendAsync(new byte[5000]);
            await Until.True(() => !_inbox.Requests.IsEmpty, "the snapshot");
        }

        Assert.IsAssignableFrom<IOException>(await seen.Task.WaitAsync(Until.Deadline));
    }

    private static byte[] Bytes(RaftResponse response)
    {
        ArrayBufferWriter<byte> output = new();
        ResponseCodec.Write(output, response, null);
        return output.WrittenSpan.ToArray();
    }
}
