using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Net;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>An in-flight RPC and the recipient of its reply.</summary>
/// <param name="request">The request as the core created it.</param>
/// <param name="delivered">The request with the data that the driver fills in; null if that data is no longer available.</param>
internal sealed class SimCall(SimServer sender, int senderLife, RaftRequest request, RaftRequest? delivered, byte[]? snapshotState)
{
    public SimServer Sender => sender;

    public int SenderLife => senderLife;

    public RaftRequest Request => request;

    public RaftRequest? Delivered => delivered;

    public byte[]? SnapshotState => snapshotState;

    public bool HasReply { get; set; }

    public TimeSpan SentAt { get; init; }

    /// <summary>The ID of the server for which the request is meant.</summary>
    public required string PeerId { get; init; }

    /// <summary>The address that the sender dialed, at which another server may be listening.</summary>
    public required string Address { get; init; }
}

/// <summary>
/// The simulated network. Drops, delays, duplicates and reorders messages, and cuts links in one direction. Every RPC completes with a
/// reply or a timeout. A request goes to whichever server has the dialed address, and the product's rules decide whether it counts.
/// </summary>
/// <param name="limits">Decides how many entries fit into a request whose entries are read from the log.</param>
internal sealed class SimNetwork(SimCluster cluster, SeededRandom random, SeededRandom limits)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly HashSet<(int From, int To)> _cut = [];
    private readonly HashSet<(int From, int To)> _slow = [];

    /// <summary>The message loss rate, per thousand.</summary>
    public ulong LossPerMille { get; set; }

    public ulong DuplicatePerMille { get; set; }

    /// <summary>The rate of messages delayed by about a second, per thousand.</summary>
    public ulong SlowPerMille { get; set; }

    /// <summary>The servers whose links drop large packets: requests with entries or a snapshot.</summary>
    public HashSet<SimServer> DropsLargePackets { get; } = [];

    /// <summary>The time that a snapshot spends in transit.</summary>
    public TimeSpan SnapshotDelay { get; set; }

    /// <summary>The number of snapshots that followers have acknowledged.</summary>
    public int SnapshotsInstalled { get; private set; }

    public void Cut(SimServer from, SimServer to) => _cut.Add((from.Number, to.Number));

    /// <summary>Delays every message on the link.</summary>
    public void Slow(SimServer from, SimServer to) => _slow.Add((from.Number, to.Number));

    /// <summary>Partitions the network so that servers in different groups cannot reach each other.</summary>
    public void Split(IReadOnlyList<SimServer> servers, Func<SimServer, int> group)
    {
        foreach (SimServer from in servers)
        {
            foreach (SimServer to in servers)
            {
                if (group(from) != group(to)) Cut(from, to);
            }
        }
    }

    /// <summary>Heals all cut and slow links.</summary>
    public void Join()
    {
        _cut.Clear();
        _slow.Clear();
    }

    public void Send(SimServer sender, PeerRequest peerRequest)
    {
        RaftRequest? request = Complete(sender, peerRequest.Request, out byte[]? state);
        // The request passed back to the core must reflect what was actually sent.
        RaftRequest sent = peerRequest.Request;
        if (request is AppendRequest append && sent is AppendRequest { Entries: null } query) sent = query with { Count = append.Count };
        string peerId = peerRequest.Peer.Id;
        string address = cluster.Gossip.GetAddress(sender, peerId) ?? peerRequest.Peer.Address;
        SimCall call = new(sender, sender.Life, sent, request, state) { SentAt = cluster.Time.Now, PeerId = peerId, Address = address };
        SimServer? target = cluster.FindAt(address);
        if (request is PreVoteRequest && target is not null && (sender.IsForeign || target.IsForeign))
        {
            // A server without pre-vote support starts an election immediately, and the transport reports its pre-vote as granted.
            cluster.Time.After(Delay(), () => Finish(call, target, new PreVoteResponse(0, Granted: true)));
            return;
        }

        if (target is null || request is null || (!target.IsUp && target.RejectsQuickly))
        {
            cluster.Time.After(Delay(), () => Fail(call));
            return;
        }

        TimeSpan transit = request is InstallSnapshotRequest ? SnapshotDelay : TimeSpan.Zero;
        cluster.Time.After(CallTimeout + (2 * transit), () => Fail(call));
        bool isLarge = request is InstallSnapshotRequest or AppendRequest { Count: > 0 };
        if (isLarge && (DropsLargePackets.Contains(sender) || DropsLargePackets.Contains(target))) return;
        int copies = Chance(DuplicatePerMille) ? 2 : 1;
        for (int i = 0; i < copies; i++)
        {
            Carry(sender, target, () => Deliver(target, call, request), transit);
        }
    }

    public void Reply(SimServer responder, SimCall call, RaftResponse response)
    {
        if (response is InstallSnapshotResponse { Success: true }) SnapshotsInstalled++;
        // Consul's last index covers only the entries that it has stored.
        if (responder.IsForeign && call.Request is AppendRequest { Heartbeat: true } && response is AppendResponse heartbeat)
            response = heartbeat with { LastLog = responder.Core.DurableIndex };
        if (call.Sender.IsForeign && response is VoteResponse vote) response = vote with { IsUnproven = false };
        Carry(responder, call.Sender, () => Finish(call, responder, response));
    }

    /// <summary>Delivers a message to or from a client. It may be lost or delayed, but partitions do not affect it.</summary>
    public void CarryForClient(Action arrive)
    {
        // Use a lower loss rate, because each loss stalls the client until its timeout and reduces the load.
        if (!Chance(LossPerMille / 4)) cluster.Time.After(Delay(), arrive);
    }

    private void Carry(SimServer from, SimServer to, Action arrive, TimeSpan transit = default)
    {
        if (Chance(LossPerMille) || IsCut(from, to)) return;
        TimeSpan delay = _slow.Contains((from.Number, to.Number)) ? random.Spread(TimeSpan.FromMilliseconds(350)) : Delay();
        cluster.Time.After(transit + delay, () =>
        {
            if (!IsCut(from, to)) arrive();
        });
    }

    private bool Accepts(SimServer target, SimCall call)
    {
        bool isNamed = !cluster.Shape.HasOlderPeers && !call.Sender.IsForeign && !target.IsForeign;
        return target.Core.Addressees.TryAccept(isNamed ? call.PeerId : "", isFromLeader: call.Request is AppendRequest);
    }

    private void Deliver(SimServer target, SimCall call, RaftRequest request) => target.Step((core, now) =>
    {
        // No connection outlasts the wipe of a disk.
        if (call.SentAt < target.WipedAt || !Accepts(target, call))
        {
            Carry(target, call.Sender, () => Fail(call));
            return;
        }

        target.HearsPast |= call.SentAt < target.StartedAt;
        switch (request)
        {
            case AppendRequest append:
                core.OnAppendRequest(now, append, call);
                break;
            case VoteRequest vote:
                core.OnVoteRequest(now, vote, call);
                break;
            case PreVoteRequest vote:
                core.OnPreVoteRequest(now, vote, call);
                break;
            case TimeoutNowRequest handOver:
                core.OnTimeoutNow(now, handOver, call);
                break;
            case InstallSnapshotRequest snapshot:
                core.OnSnapshotRequest(now, snapshot, call);
                break;
        }
    });

    private static void Finish(SimCall call, SimServer responder, RaftResponse response) => End(call, (core, now) =>
    {
        if (call.Request is AppendRequest request && response is AppendResponse { Success: true })
            call.Sender.OnAccepted(responder.Id, request.SentAt);
        core.OnResponse(now, call.PeerId, call.Address, call.Request, response);
    });

    private static void Fail(SimCall call) => End(call, (core, now) => core.OnRequestFailed(now, call.PeerId, call.Request));

    private static void End(SimCall call, Action<RaftCore, TimeSpan> report)
    {
        if (call.HasReply || call.SenderLife != call.Sender.Life) return;
        call.HasReply = true;
        call.Sender.Step(report);
    }

    /// <summary>
    /// Fills in the data that the core leaves to its driver: log entries or snapshot state. Returns null if the data is no longer
    /// available.
    /// </summary>
    private RaftRequest? Complete(SimServer sender, RaftRequest request, out byte[]? state)
    {
        state = null;
        switch (request)
        {
            case AppendRequest { Entries: null, Count: > 0 } append:
                // Simulate large entries, of which only a prefix fits in the request.
                int count = limits.Below(3) == 0 ? 1 + (int)limits.Below((ulong)append.Count) : append.Count;
                LogEntry[] entries = new LogEntry[count];
                for (int i = 0; i < entries.Length; i++)
                {
                    if (!sender.Disk.TryRead(append.PrevIndex + 1 + (ulong)i, out entries[i])) return null;
                }

                return append with { Entries = entries, Count = count };
            case InstallSnapshotRequest snapshot:
                state = sender.Disk.SnapshotAt(snapshot.LastLogIndex);
                return state is null ? null : snapshot;
            default:
                return request;
        }
    }

    private bool IsCut(SimServer from, SimServer to) => _cut.Count > 0 && _cut.Contains((from.Number, to.Number));

    private bool Chance(ulong perMille) => perMille > 0 && random.Below(1000u) < perMille;

    private TimeSpan Delay() => random.Spread(TimeSpan.FromMilliseconds(Chance(SlowPerMille) ? 700 : 2));
}
