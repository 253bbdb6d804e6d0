namespace Consul.Fast.Gossip.Core.Messages;

/// <summary>One direction of a push/pull: the node states and Serf's user state.</summary>
/// <param name="HasUserState">False if the peer sent no user state.</param>
internal readonly record struct PushPullState(
    bool IsJoin,
    ReadOnlyMemory<PushNodeState> Nodes,
    bool HasUserState,
    SerfPushPull UserState);

/// <summary>The arrays for one outgoing state. A driver that reuses them does not allocate once they have grown.</summary>
internal sealed class PushPullBuffer
{
    public PushNodeState[] Nodes = [];
    public StatusLTime[] Statuses = [];
    public ReadOnlyMemory<byte>[] Left = [];
    public BufferedEvents[] Events = [];
}
