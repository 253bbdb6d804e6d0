namespace Consul.Fast.Gossip.Core.Messages;

/// <summary>One direction of a push/pull: the node states and Serf's user state.</summary>
/// <param name="HasUserState">False if the peer sent no user state.</param>
internal readonly record struct PushPullState(
    bool IsJoin,
    ReadOnlyMemory<PushNodeState> Nodes,
    bool HasUserState,
    SerfPushPull UserState)
{
    /// <summary>
    /// Returns whether two captures of the local state have the same encoding. Names, tags and events are compared by reference, because
    /// the core never modifies their arrays.
    /// </summary>
    public bool IsSameCapture(in PushPullState other)
    {
        (SerfPushPull own, SerfPushPull others) = (UserState, other.UserState);
        return IsJoin == other.IsJoin && HasUserState == other.HasUserState
            && (own.LTime, own.EventLTime, own.QueryLTime) == (others.LTime, others.EventLTime, others.QueryLTime)
            && Nodes.Span.SequenceEqual(other.Nodes.Span)
            && own.StatusLTimes.Span.SequenceEqual(others.StatusLTimes.Span)
            && own.LeftMembers.Span.SequenceEqual(others.LeftMembers.Span)
            && own.Events.Span.SequenceEqual(others.Events.Span);
    }
}

/// <summary>The arrays for one outgoing state. A driver that reuses them does not allocate once they have grown.</summary>
internal sealed class PushPullBuffer
{
    public PushNodeState[] Nodes = [];
    public StatusLTime[] Statuses = [];
    public ReadOnlyMemory<byte>[] Left = [];
    public BufferedEvents[] Events = [];
}
