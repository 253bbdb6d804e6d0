using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Swim;

namespace Consul.Fast.Gossip.Core;

internal sealed partial class GossipCore
{
    /// <param name="from">The packet's source address.</param>
    public void OnPing(TimeSpan now, in Ping message, GossipAddress from)
    {
        Enter(now);
        _swim.OnPing(message, from);
        Finish();
    }

    /// <summary>
    /// Returns whether a ping received over a stream is addressed to this node. If so, the driver acks it on that stream, without a
    /// payload.
    /// </summary>
    public bool IsMeant(in Ping message) => _swim.IsMeant(message.Node);

    /// <param name="from">The packet's source address.</param>
    public void OnIndirectPing(TimeSpan now, in IndirectPing message, GossipAddress from)
    {
        Enter(now);
        _swim.OnIndirectPing(message, from);
        Finish();
    }

    /// <param name="receivedAt">When the packet arrived, which may be slightly earlier than the current time.</param>
    public void OnAckResp(TimeSpan now, in AckResp message, TimeSpan receivedAt)
    {
        Enter(now);
        _swim.OnAckResp(message, receivedAt);
        Finish();
    }

    public void OnNackResp(TimeSpan now, in NackResp message)
    {
        Enter(now);
        _swim.OnNackResp(message);
    }

    public void OnSuspect(TimeSpan now, in Suspect message)
    {
        Enter(now);
        _swim.OnSuspect(message);
        Finish();
    }

    /// <param name="from">The packet's source address. The message is dropped if the address is outside the allowed networks.</param>
    public void OnAlive(TimeSpan now, in Alive message, GossipAddress from)
    {
        Enter(now);
        if (!_context.Swim.Allows(from) || !_context.Swim.Allows(message.Addr))
        {
            _context.Warn(WarningKind.AddressRejected, message.Node, from);
            return;
        }

        GossipAddress address = message.Addr.Port == 0 ? message.Addr.WithPort(_context.Settings.BindPort) : message.Addr;
        _swim.OnAlive(message with { Addr = address });
        Finish();
    }

    public void OnDead(TimeSpan now, in Dead message)
    {
        Enter(now);
        _swim.OnDead(message);
        Finish();
    }

    /// <param name="raw">The type byte and body as received. The other Serf message inputs take the same parameter.</param>
    public void OnLeaveIntent(TimeSpan now, in LeaveIntent message, ReadOnlyMemory<byte> raw)
    {
        Enter(now);
        _serf.OnLeaveIntent(message, raw);
        Finish();
    }

    public void OnJoinIntent(TimeSpan now, in JoinIntent message, ReadOnlyMemory<byte> raw)
    {
        Enter(now);
        _serf.OnJoinIntent(message, raw);
    }

    public void OnUserEvent(TimeSpan now, in SerfUserEvent message, ReadOnlyMemory<byte> raw)
    {
        Enter(now);
        _serf.OnUserEvent(message, raw);
    }

    public void OnQuery(TimeSpan now, in Query message, ReadOnlyMemory<byte> raw)
    {
        Enter(now);
        _serf.OnQuery(message, raw);
    }

    public void OnQueryResponse(TimeSpan now, in QueryResponse message)
    {
        Enter(now);
        _serf.OnQueryResponse(message);
    }

    public void OnRelay(TimeSpan now, in Relay message)
    {
        Enter(now);
        _serf.OnRelay(message);
    }

    /// <summary>
    /// Returns the local state to send in a push/pull started by either side. The result is valid until the buffer is reused; later
    /// inputs do not change it.
    /// </summary>
    /// <param name="isJoin">The join flag of the push/pull, as set by the side that started it.</param>
    public PushPullState LocalState(PushPullBuffer buffer, bool isJoin)
    {
        int nodes = _swim.CopyNodes(ref buffer.Nodes);
        return new PushPullState(isJoin, buffer.Nodes.AsMemory(0, nodes), HasUserState: true, _serf.CopyState(buffer));
    }

    /// <summary>
    /// Merges the state of a peer that started a push/pull. The local state for the reply must already have been captured.
    /// </summary>
    public MergeResult OnPushPullRequest(TimeSpan now, in PushPullState state)
    {
        Enter(now);
        MergeResult result = Merge(state, state.IsJoin, ignoreOld: false);
        Finish();
        return result;
    }

    /// <summary>Merges the peer's reply to a push/pull that this node started.</summary>
    /// <param name="token">The token of the stream request.</param>
    public MergeResult OnPushPullReply(TimeSpan now, long token, in PushPullState state)
    {
        Enter(now);
        MergeResult result = Merge(state, state.IsJoin, _serf.IgnoresOld(token));
        _serf.OnPushPullDone(token, result == MergeResult.Merged);
        Finish();
        return result;
    }

    /// <summary>
    /// Reports that a push/pull failed: the stream could not be opened, broke or timed out, or the peer replied with an error.
    /// </summary>
    public void OnPushPullFailed(TimeSpan now, long token)
    {
        Enter(now);
        _serf.OnPushPullDone(token, merged: false);
        Finish();
    }

    /// <summary>Reports that a ping sent over a stream was acked with the same sequence number. A missing ack needs no input.</summary>
    public void OnStreamPingAck(TimeSpan now, uint seqNo)
    {
        Enter(now);
        _swim.OnStreamPingAck(seqNo);
    }

    /// <summary>Reports that a probe's packet could not be sent.</summary>
    /// <param name="isLocalError">Whether the failure is local, such as no memory or no socket, rather than caused by the target.</param>
    public void OnPingNotSent(TimeSpan now, uint seqNo, bool isLocalError)
    {
        Enter(now);
        _swim.OnPingNotSent(seqNo, isLocalError);
        Finish();
    }

    private MergeResult Merge(in PushPullState state, bool isJoin, bool ignoreOld)
    {
        MergeResult result = _swim.Merge(state.Nodes.Span, isJoin);
        if (result == MergeResult.Merged && state.HasUserState) _serf.Merge(state.UserState, ignoreOld);
        return result;
    }
}
