namespace Consul.Fast.Consensus.Core;

/// <summary>
/// Decides which replies count toward a quorum. A reply does not identify its sender, and not every peer applies the
/// <see cref="AddresseeRule"/>, so an address counts for at most one server: the one for which it replied last.
/// </summary>
internal sealed partial class RaftCore
{
    /// <summary>The address of each peer's latest reply, by ID. No two are equal. Removed peers are dropped at the next change.</summary>
    private readonly Dictionary<string, string> _replyAddresses = [];

    /// <summary>Handles the reply to any request. Drivers call this instead of the handlers for each type, which trust the ID.</summary>
    /// <param name="address">The address that was dialed, which may differ from the peer's address in the configuration.</param>
    public void OnResponse(TimeSpan now, string peerId, string address, RaftRequest request, RaftResponse response)
    {
        if (address == _settings.ServerAddress)
        {
            OnRequestFailed(now, peerId, request);
            return;
        }

        if (_replyAddresses.GetValueOrDefault(peerId) != address) AssignAddress(now, peerId, address);
        switch (request, response)
        {
            case (AppendRequest append, AppendResponse reply):
                OnAppendResponse(now, peerId, append, reply);
                break;
            case (VoteRequest vote, VoteResponse reply):
                OnVoteResponse(now, peerId, vote, reply);
                break;
            case (PreVoteRequest preVote, PreVoteResponse reply):
                OnPreVoteResponse(now, peerId, preVote, reply);
                break;
            case (TimeoutNowRequest, TimeoutNowResponse { IsDeclined: false }):
                // The outcome shows up as requests from the next leader, or as a transfer timeout.
                break;
            case (InstallSnapshotRequest snapshot, InstallSnapshotResponse reply):
                OnSnapshotResponse(now, peerId, snapshot, reply);
                break;
            default:
                OnRequestFailed(now, peerId, request);
                break;
        }
    }

    /// <summary>
    /// Discards what this address has replied for another peer. Also discards what this peer has replied from another address, because
    /// those replies may have come from a server that is about to be counted under its own ID.
    /// </summary>
    private void AssignAddress(TimeSpan now, string peerId, string address)
    {
        foreach ((string id, string previous) in _replyAddresses)
        {
            if (id == peerId || previous == address || !ConfigurationRules.Contains(Latest.Configuration, id)) DiscardReplies(now, id);
        }

        _replyAddresses[peerId] = address;
    }

    private void DiscardReplies(TimeSpan now, string peerId)
    {
        _replyAddresses.Remove(peerId);
        _votes.Remove(peerId);
        _preVotes.Remove(peerId);
        // No lease outlasts a heartbeat timeout.
        FindPeer(peerId)?.DiscardReplies(now - (2 * _settings.Timings.Heartbeat));
    }
}
