using System.Net;
using System.Net.Sockets;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Tests.Fakes;
using Consul.Fast.Consensus.Transport;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Log;
using CorePeer = Consul.Fast.Consensus.Core.Peer;

namespace Consul.Fast.Consensus.Tests.Transport;

/// <summary>One transport sends and another receives; the tests play the role of both nodes.</summary>
public sealed class SenderTests : IAsyncDisposable
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(300);

    private readonly TimerWheel _timers = new();
    private readonly MemoryRaftLog _log = new();
    private readonly FakeSnapshotStore _snapshots = new();
    private readonly CollectingInbox _sender = new();
    private readonly CollectingInbox _receiver = new();
    private readonly RaftPort _port;
    private readonly RaftTransport _receiving;
    private RaftTransport _sending;

    public SenderTests()
    {
        _port = new RaftPort(_timers);
        _receiving = Transports.New(_timers);
        ((IRaftTransport)_receiving).Start(_receiver);
        _port.Serve = connection => _receiving.ServeAsync(connection);
        _sending = NewSender(TimeSpan.FromHours(1));
        _receiver.Handler = static request => request switch
        {
            AppendRequest append => new AppendResponse(append.Term, append.PrevIndex, Success: true),
            VoteRequest vote => new VoteResponse(vote.Term, Granted: true),
            PreVoteRequest question => new PreVoteResponse(question.Term - 1, Granted: false),
            _ => new TimeoutNowResponse(0),
        };
    }

    private RaftServer Peer => new(Suffrage.Voter, "p", _port.Address);

    [Fact]
    public async Task Every_rpc_type_gets_a_response_and_connections_are_reused()
    {
        VoteRequest vote = new(3, "10.0.0.1:8300", 7, 2, LeadershipTransfer: true);
        PreVoteRequest question = new(3, "10.0.0.1:8300", 7, 2);
        foreach (RaftRequest request in new RaftRequest[] { question, vote, Heartbeat(3), new TimeoutNowRequest(3), question })
        {
            int responded = _sender.Responses.Count;
            Send(request);
            await RespondAsync(responded + 1);
        }

        Assert.Equal(
            [new PreVoteResponse(2, Granted: false), new VoteResponse(3, Granted: true), new AppendResponse(3, 0, Success: true),
                new TimeoutNowResponse(0), new PreVoteResponse(2, Granted: false)],
            _sender.Responses.Select(static r => r.Response));
        Assert.Equal([question, vote], _receiver.Requests.Take(2).Select(static r => r.Request));
        // TimeoutNow uses a dedicated connection.
        Assert.Equal(2, _port.Connections.Count);
        Assert.Empty(_sender.Failures);
    }

    [Fact]
    public async Task Appends_are_pipelined_and_responses_arrive_in_order()
    {
        _receiver.Handler = static _ => null;
        for (ulong i = 0; i < 50; i++) Send(Entries(i, 4));
        await Until.True(() => _receiver.Requests.Count == 50, "all requests to arrive before the first answer");
        // Even if the replies are produced out of order, they are sent in request order.
        foreach ((RaftRequest request, IRaftReply reply) in _receiver.Requests.Reverse())
        {
            reply.Reply(new AppendResponse(1, ((AppendRequest)request).PrevIndex, Success: true));
        }

        await RespondAsync(50);
        IEnumerable<ulong> order = _sender.Responses.Select(static r => ((AppendResponse)r.Response).LastLog);
        Assert.Equal(Enumerable.Range(0, 50).Select(static i => (ulong)i * 4), order);
        Assert.All(_sender.Responses, static r => Assert.Equal(((AppendRequest)r.Request).PrevIndex, ((AppendResponse)r.Response).LastLog));
        AppendRequest first = (AppendRequest)_receiver.Requests.First().Request;
        Assert.Equal([1UL, 2, 3, 4], first.Entries!.Select(static entry => entry.Index));
        Assert.Single(_port.Connections);
    }

    [Fact]
    public async Task Entries_that_are_not_in_memory_come_from_the_log()
    {
        _log.SetHardState(new HardState(1, 0, ""));
        _log.Append(Entries(0, 8).Entries!.ToArray());
        Send(Entries(0, 8) with { Entries = null });
        await RespondAsync(1);
        Assert.Equal(8, ((AppendRequest)_receiver.Requests.Single().Request).Entries!.Count);
        // Reading fails beyond the end of the log, and after a newer leader has started writing.
        Send(Entries(4, 8) with { Entries = null });
        await Until.True(() => _sender.Failures.Count == 1, "what is not in the log to fail");
        _log.SetHardState(new HardState(2, 0, ""));
        Send(Entries(0, 8) with { Entries = null });
        await Until.True(() => _sender.Failures.Count == 2, "what is of another term to fail");
        Assert.Single(_port.Connections);
    }

    /// <summary>Raft does not know the size of entries that are not in memory.</summary>
    [Fact]
    public async Task Batch_of_large_entries_is_cut_to_the_peers_size_limit()
    {
        const int Size = 3 << 20;
        _log.SetHardState(new HardState(1, 0, ""));
        _log.Append([.. Enumerable.Range(1, 8).Select(i => new LogEntry((ulong)i, 1, EntryType.Command, new byte[Size]))]);
        _receiver.Handler = static request => new AppendResponse(1, 0, Success: ((AppendRequest)request).PrevIndex == 0);
        Send(new AppendRequest(1, "a", 0, 0, null, 4, 0));
        // Sent before Raft learns that the first batch was shortened. A request that follows a gap is sent without entries.
        Send(new AppendRequest(1, "a", 4, 1, null, 4, 0));
        await RespondAsync(2);
        Assert.Equal([2, 0], _receiver.Requests.Select(static r => ((AppendRequest)r.Request).Entries!.Count));
        Assert.Equal([2UL, 4], _sender.Responses.Select(static r => ((AppendRequest)r.Request).LastIndex));
        Send(new AppendRequest(1, "a", 2, 1, null, 2, 0));
        await RespondAsync(3);
        Assert.Equal(2, ((AppendRequest)_receiver.Requests.Last().Request).Entries!.Count);
    }

    /// <summary>A leader's log can contain such an entry if an older version without the command size limit accepted it.</summary>
    [Fact]
    public async Task Entry_above_the_current_size_limits_is_delivered()
    {
        byte[] data = new byte[(256 << 20) + 1];
        data[^1] = 7;
        Send(new AppendRequest(1, "a", 0, 0, [new LogEntry(1, 1, EntryType.Command, data)], 1, 0));
        await Until.True(() => !_sender.Responses.IsEmpty, "the response, after seconds of CPU time", TimeSpan.FromMinutes(3));
        LogEntry arrived = ((AppendRequest)_receiver.Requests.Single().Request).Entries![0];
        Assert.Equal((data.Length, 7), (arrived.Data.Length, arrived.Data.Span[^1]));
    }

    [Fact]
    public async Task Unresponsive_peer_fails_every_request_once()
    {
        // The sender checks its deadlines only when its timer wheel fires, so nothing times out while this clock is stopped.
        FakeTimeProvider time = new();
        using TimerWheel timers = new(time);
        await RestartAsync(Short, timers: timers);
        _receiver.Handler = static request => request is AppendRequest { Heartbeat: true } ? new AppendResponse(1, 0, Success: true) : null;
        AppendRequest[] sent = [.. Enumerable.Range(0, 200).Select(i => Entries((ulong)i, 1))];
        foreach (AppendRequest request in sent) Send(request);
        Send(Heartbeat(1));
        await RespondAsync(1);
        await Until.True(() => _receiver.Requests.Count > CorePeer.MaxInflight, "a full pipeline and the heartbeat");
        await time.AdvanceUntil(Short, () => _sender.Failures.Count == sent.Length, "all to fail");
        Assert.Equal(sent, _sender.Failures.Select(static f => f.Request));
        Assert.Equal(CorePeer.MaxInflight, _receiver.Requests.Count(static r => r.Request is AppendRequest { Heartbeat: false }));
        // The next request uses a new connection.
        _receiver.Handler = static _ => new AppendResponse(1, 0, Success: true);
        Send(Entries(0, 1));
        await RespondAsync(2);
    }

    [Fact]
    public async Task Cut_connection_fails_only_in_flight_requests()
    {
        _receiver.Handler = static _ => null;
        for (ulong i = 0; i < 20; i++) Send(Entries(i, 1));
        Send(new VoteRequest(1, "a", 0, 0));
        await Until.True(() => _receiver.Requests.Count == 21, "the requests");
        _port.Cut();
        // A vote request is retried once, because the connection may have been closed as stale.
        await Until.True(() => _sender.Failures.Count(static f => f.Request is AppendRequest) == 20, "the failures");
        await Until.True(() => _sender.Failures.Count == 21, "the failed vote");
        Assert.Empty(_sender.Responses);
    }

    [Fact]
    public async Task Heartbeat_is_not_blocked_by_stalled_appends()
    {
        TaskCompletionSource release = new();
        int connections = 0;
        // The first connection, which carries the entries, is never read.
        _port.Serve = connection => Interlocked.Increment(ref connections) == 1 ? release.Task : _receiving.ServeAsync(connection);
        LogEntry[] large = [.. Enumerable.Range(1, 64).Select(i => new LogEntry((ulong)i, 1, EntryType.Command, new byte[512 * 1024]))];
        Send(new AppendRequest(1, "a", 0, 0, large, large.Length, 0));
        await Until.True(() => _port.Connections.Count == 1, "the connection of the entries");
        for (int i = 1; i <= 5; i++)
        {
            Send(Heartbeat(1));
            await RespondAsync(i);
        }

        release.SetResult();
    }

    [Fact]
    public async Task Unused_connections_are_closed()
    {
        await RestartAsync(Until.Deadline, TimeSpan.FromMilliseconds(100));
        Send(Heartbeat(1));
        Send(Entries(0, 1));
        await RespondAsync(2);
        await Until.True(() => _port.Connections.All(static c => c.CloseReason is not null), "unused connections to close");
        Send(Entries(1, 1));
        Send(Heartbeat(1));
        await RespondAsync(4);
        Assert.Empty(_sender.Failures);
    }

    /// <summary>A listener with a full backlog behaves like a dead host. The pending dial must not delay dialing the new address.</summary>
    [Fact]
    public async Task Dial_to_a_peers_old_address_is_abandoned()
    {
        using Socket full = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        full.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        full.Listen(0);
        using Socket first = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await first.ConnectAsync(full.LocalEndPoint!);
        RaftServer removed = new(Suffrage.Voter, "p", full.LocalEndPoint!.ToString()!);
        ((IRaftTransport)_sending).Send(new PeerRequest(removed, Heartbeat(1)));
        ((IRaftTransport)_sending).Send(new PeerRequest(removed, Entries(0, 1)));
        Send(Heartbeat(1));
        await Until.True(() => _sender.Failures.Count == 2 && _sender.Responses.Count == 1, "both dials to end");
        Send(Entries(0, 1));
        await RespondAsync(2);
    }

    [Fact]
    public async Task Dead_connection_is_replaced_without_a_failure()
    {
        Send(new VoteRequest(1, "a", 0, 0));
        await RespondAsync(1);
        _port.Cut();
        Send(new VoteRequest(2, "a", 0, 0));
        await RespondAsync(2);
        Assert.Empty(_sender.Failures);
    }

    public async ValueTask DisposeAsync()
    {
        await _sending.DisposeAsync();
        await _receiving.DisposeAsync();
        await _port.DisposeAsync();
        _timers.Dispose();
    }


    private static AppendRequest Heartbeat(ulong term) => new(term, "10.0.0.1:8300", 0, 0, null, 0, 0, Heartbeat: true);

    /// <summary>Builds request <paramref name="number"/> in a sequence of consecutive append requests.</summary>
    private static AppendRequest Entries(ulong number, int count)
    {
        ulong prev = number * (ulong)count;
        LogEntry[] entries =
            [.. Enumerable.Range(1, count).Select(i => new LogEntry(prev + (ulong)i, 1, EntryType.Command, new byte[] { 1, 2, 3 }))];
        return new AppendRequest(1, "10.0.0.1:8300", prev, prev == 0 ? 0UL : 1, entries, count, 0);
    }

    private void Send(RaftRequest request) => ((IRaftTransport)_sending).Send(new PeerRequest(Peer, request));

    private Task RespondAsync(int count) => Until.True(
        () => _sender.Responses.Count == count, () => $"{count} answers: {_sender.Responses.Count} and {_sender.Failures.Count} failures");

    private RaftTransport NewSender(TimeSpan timeout, TimeSpan? idle = null, TimerWheel? timers = null)
    {
        RaftTransport transport = Transports.New(timers ?? _timers, _log, _snapshots, timeout, idle);
        ((IRaftTransport)transport).Start(_sender);
        return transport;
    }

    private async Task RestartAsync(TimeSpan timeout, TimeSpan? idle = null, TimerWheel? timers = null)
    {
        await _sending.DisposeAsync();
        _sending = NewSender(timeout, idle, timers);
    }
}
