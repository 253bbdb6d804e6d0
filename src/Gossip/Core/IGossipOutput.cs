using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Serf;

namespace Consul.Fast.Gossip.Core;

/// <summary>
/// Receives the core's effects as they occur. Packets are encoded as they are pushed, with no copying or allocation. Called from within the
/// core's inputs, on the loop that owns the core. An implementation must not call back into the core, and must copy any memory that it
/// retains: memory is valid only during the call, or until <see cref="EndPacket"/> for a packet.
/// </summary>
internal interface IGossipOutput
{
    /// <summary>
    /// Begins a packet. One or more messages follow, then <see cref="EndPacket"/>. Multiple messages form a compound message.
    /// </summary>
    void BeginPacket(in PacketHead head);

    void Add(in Ping message);

    void Add(in IndirectPing message);

    void Add(in AckResp message);

    void Add(in NackResp message);

    void Add(in Suspect message);

    void Add(in Alive message);

    void Add(in Dead message);

    /// <param name="message">The Serf type byte and body. It is sent prefixed with the user message type byte, 8.</param>
    void AddUser(ReadOnlyMemory<byte> message);

    void EndPacket();

    /// <summary>
    /// Opens a stream. The driver completes each push/pull exactly once, with <see cref="GossipCore.OnPushPullReply"/> or
    /// <see cref="GossipCore.OnPushPullFailed"/>. For a ping, it calls <see cref="GossipCore.OnStreamPingAck"/> only if the ping was
    /// acked.
    /// </summary>
    void OpenStream(in StreamRequest request);

    void Member(in MemberNotice notice);

    /// <summary>Reports that an intent moved a member between alive and leaving, which does not produce a member event.</summary>
    void StatusChanged(in MemberView member)
    {
        // The change is visible only in member lists.
    }

    /// <summary>Reports that another node's state was not merged. Called before the corresponding join completes.</summary>
    /// <param name="reason">The reason, worded as in memberlist.</param>
    void MergeRejected(string reason)
    {
        // The accompanying warning already reports the kind of rejection.
    }

    void UserEvent(in SerfUserEvent message);

    /// <summary>Delivers a query, which this node may respond to with <see cref="GossipCore.Respond"/>.</summary>
    void Query(in IncomingQuery query);

    /// <summary>Delivers a key operation to perform and then respond to with <see cref="GossipCore.RespondKey"/>.</summary>
    void KeyQuery(in IncomingKeyQuery query);

    /// <summary>Delivers an ack for a query that this node sent.</summary>
    void QueryAck(QueryId id, ReadOnlyMemory<byte> from);

    /// <summary>Delivers a response to a query that this node sent.</summary>
    void QueryResponded(QueryId id, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> payload);

    /// <summary>Reports that a query that this node sent has finished.</summary>
    void QueryDone(QueryId id);

    /// <summary>Delivers the result of a key operation that this node started.</summary>
    void KeysCollected(long token, KeyCollection result);

    /// <summary>Reports that a local command has completed.</summary>
    void Completed(in Completion completion);

    /// <summary>Reports a warning to be logged.</summary>
    void Warn(in Warning warning);

    void Record(GossipMetric metric, double value = 1)
    {
        // Metrics have no effect on the protocol.
    }

    /// <summary>Reports that this node lost a name conflict and must shut down.</summary>
    void NameConflictLost();
}

/// <summary>The send priority of a packet when not all packets can be sent immediately. Lower values are sent first.</summary>
internal enum Urgency : byte
{
    /// <summary>A response to a probe. A late response causes a live node to be suspected.</summary>
    ProbeResponse,

    /// <summary>Carries a refutation by this node.</summary>
    Refutation,
    Probe,

    /// <summary>A query response, local or relayed.</summary>
    Response,
    Gossip,
}

/// <param name="Target">The destination address.</param>
/// <param name="Node">The destination node's name, or empty if unknown.</param>
/// <param name="Urgency">The packet's priority if the driver is overloaded.</param>
/// <param name="HasChecksum">Whether to add the checksum header. Set if the target supports it and this kind of packet uses it.</param>
internal readonly record struct PacketHead(GossipAddress Target, ReadOnlyMemory<byte> Node, Urgency Urgency, bool HasChecksum);

internal enum StreamKind : byte
{
    /// <summary>Sends the local state and reads the remote state.</summary>
    PushPull,

    /// <summary>Sends a ping and reads its ack.</summary>
    Ping,
}

/// <param name="Token">Identifies the stream in the input that completes it.</param>
/// <param name="Node">The remote node's name, or empty if unknown.</param>
/// <param name="IsJoin">The join flag of a push/pull.</param>
/// <param name="Ping">The message to send on a ping stream.</param>
/// <param name="Deadline">The deadline for a ping. Push/pulls use the stream timeout instead.</param>
/// <param name="Command">The token of the join that the stream belongs to, or 0 for none.</param>
/// <param name="IsPullOnly">Whether a push/pull sends an empty state instead of the local state.</param>
internal readonly record struct StreamRequest(
    long Token,
    StreamKind Kind,
    GossipAddress Target,
    ReadOnlyMemory<byte> Node,
    bool IsJoin,
    Ping Ping,
    TimeSpan Deadline,
    long Command = 0,
    bool IsPullOnly = false)
{
    /// <summary>Whether the core tries to reach a failed member, which is the only join that no command requests.</summary>
    public bool IsReconnect => IsJoin && Command == 0;
}

internal enum MemberChange : byte
{
    Join,
    Leave,
    Failed,
    Update,
    Reap,
}

/// <summary>A change to the member list.</summary>
/// <param name="Slot">The member's handle, valid until the member is reaped.</param>
internal readonly record struct MemberNotice(MemberChange Change, int Slot, MemberView Member);

/// <summary>The pool's view of one member. The memory is owned by the core and is never modified.</summary>
internal readonly record struct MemberView(
    ReadOnlyMemory<byte> Name,
    GossipAddress Address,
    ReadOnlyMemory<byte> Meta,
    VersionVector Vsn,
    Membership.MemberStatus Status,
    ulong StatusLTime);

/// <summary>Identifies a query. The Lamport time alone is not enough, because two nodes may use the same time.</summary>
internal readonly record struct QueryId(ulong LTime, uint Id);

/// <param name="Deadline">The time after which responses are rejected.</param>
internal readonly record struct IncomingQuery(
    QueryId Id,
    ReadOnlyMemory<byte> Name,
    ReadOnlyMemory<byte> Payload,
    ReadOnlyMemory<byte> SourceNode,
    TimeSpan Deadline);

internal enum KeyOperation : byte
{
    Install,
    Use,
    Remove,
    List,
}

internal readonly record struct IncomingKeyQuery(QueryId Id, KeyOperation Operation, ReadOnlyMemory<byte> Key);

internal enum CommandKind : byte
{
    /// <summary>A join. The completion's count is the number of nodes reached.</summary>
    Join,
    Leave,
    ForceLeave,
    Update,
}

/// <param name="Succeeded">False if no node was reached or the broadcast was not sent in time.</param>
/// <param name="Count">For a join, the number of nodes reached.</param>
internal readonly record struct Completion(CommandKind Command, long Token, bool Succeeded, int Count);

internal enum WarningKind : byte
{
    /// <summary>A member responds over TCP but not over UDP.</summary>
    DatagramsLost,

    /// <summary>Two nodes claim the same name. The warning's address is the newcomer's.</summary>
    NameConflict,

    /// <summary>This node refuted a suspicion.</summary>
    Refuted,

    /// <summary>A probe failed; the member is now suspect.</summary>
    ProbeFailed,

    /// <summary>A suspicion timed out.</summary>
    DeclaredFailed,

    /// <summary>The pool's policy rejected an alive message.</summary>
    AliveRejected,

    /// <summary>An address is outside the allowed networks.</summary>
    AddressRejected,

    /// <summary>The protocol versions in a node list are incompatible.</summary>
    IncompatibleVersions,

    /// <summary>The pool's policy rejected a merge with another pool.</summary>
    MergeRejected,

    /// <summary>A response does not match any running query.</summary>
    StrayResponse,

    /// <summary>A queue was too long, and its lowest-priority broadcasts were dropped.</summary>
    QueuePruned,

    /// <summary>A relayed response would exceed the size limit.</summary>
    RelayTooLarge,

    /// <summary>This node leaves without a broadcast, because its name belongs to another member.</summary>
    LeaveNotBroadcast,
}

/// <param name="Node">The node that the warning concerns. May be empty.</param>
/// <param name="State">For a name conflict, the state of the existing member.</param>
internal readonly record struct Warning(WarningKind Kind, ReadOnlyMemory<byte> Node, GossipAddress Address, NodeState State = default);
