using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Consensus.Node;

/// <summary>Sends requests to the other servers. Called by the Raft loop, so it must not block.</summary>
/// <remarks>Heartbeats and votes are sent separately from entries and snapshots, so that they never wait behind a large message.</remarks>
internal interface IRaftTransport
{
    /// <summary>Starts delivering incoming messages to <paramref name="inbox"/>.</summary>
    void Start(IRaftInbox inbox);

    /// <summary>
    /// Sends a request, then calls exactly one of <see cref="IRaftInbox.OnResponse"/> and <see cref="IRaftInbox.OnFailed"/>. An
    /// AppendRequest without entries is filled from the log before it is sent. If those entries are large, only a prefix is sent, and the
    /// request passed to the inbox has the actual count. A snapshot request is followed by the snapshot's state from the snapshot store.
    /// </summary>
    void Send(PeerRequest request);
}

/// <summary>Receives messages from a transport. Thread safe; never blocks.</summary>
internal interface IRaftInbox
{
    /// <summary>The current term; may be slightly stale.</summary>
    ulong Term => 0;

    /// <summary>Applies the <see cref="AddresseeRule"/>. Returns null to accept a request for this ID, otherwise the error.</summary>
    /// <param name="isFromLeader">Whether the request is one that only a leader sends.</param>
    string? CheckAddressee(string addressee, bool isFromLeader) => null;

    /// <summary>Delivers any request except InstallSnapshot. The reply is passed to <paramref name="reply"/> exactly once.</summary>
    void OnRequest(RaftRequest request, IRaftReply reply);

    /// <summary>
    /// Delivers a snapshot from the leader. The state may be read until the reply is sent; the transport then skips the remainder. Reading
    /// from a broken connection throws <see cref="IOException"/>.
    /// </summary>
    void OnSnapshot(InstallSnapshotRequest request, Stream state, IRaftReply reply);

    /// <param name="address">The address that was dialed.</param>
    void OnResponse(string peerId, string address, RaftRequest request, RaftResponse response);

    void OnFailed(string peerId, RaftRequest request);
}

/// <summary>Receives the reply to one request. Called by the Raft loop, so it must not block.</summary>
internal interface IRaftReply
{
    /// <param name="error">An error message that makes the RPC fail at the sender, or null.</param>
    void Reply(RaftResponse response, string? error = null);
}

/// <summary>A transport that sends nothing, for a single-server cluster.</summary>
internal sealed class NoPeerTransport : IRaftTransport
{
    private IRaftInbox? _inbox;

    public void Start(IRaftInbox inbox) => _inbox = inbox;

    public void Send(PeerRequest request) => _inbox?.OnFailed(request.Peer.Id, request.Request);
}
