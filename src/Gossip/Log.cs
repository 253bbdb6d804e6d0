using System.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Gossip;

/// <summary>Log messages of a gossip node, worded like those of Serf and memberlist. Event IDs start at 6500.</summary>
internal static partial class Log
{
    [LoggerMessage(6500, LogLevel.Information, "serf: EventMemberJoin: {Name} {Address}")]
    public static partial void MemberJoin(ILogger logger, string name, IPAddress address);

    [LoggerMessage(6501, LogLevel.Information, "serf: EventMemberLeave: {Name} {Address}")]
    public static partial void MemberLeave(ILogger logger, string name, IPAddress address);

    [LoggerMessage(6502, LogLevel.Information, "serf: EventMemberFailed: {Name} {Address}")]
    public static partial void MemberFailed(ILogger logger, string name, IPAddress address);

    [LoggerMessage(6503, LogLevel.Information, "serf: EventMemberUpdate: {Name}")]
    public static partial void MemberUpdate(ILogger logger, string name);

    [LoggerMessage(6504, LogLevel.Information, "serf: EventMemberReap: {Name}")]
    public static partial void MemberReap(ILogger logger, string name);

    [LoggerMessage(6505, LogLevel.Warning,
        "memberlist: Was able to connect to {Name} over TCP but UDP probes failed, network may be misconfigured: address={Address}")]
    public static partial void DatagramsLost(ILogger logger, string name, string address);

    [LoggerMessage(6525, LogLevel.Information, "memberlist: Marking {Name} as failed, suspect timeout reached: address={Address}")]
    public static partial void DeclaredFailed(ILogger logger, string name, string address);

    [LoggerMessage(6526, LogLevel.Warning,
        "memberlist: Ignoring node {Name}, whose datacenter, segment, role or node ID does not fit this pool: address={Address}")]
    public static partial void AliveRejected(ILogger logger, string name, string address);

    [LoggerMessage(6527, LogLevel.Warning,
        "memberlist: Ignoring node {Name}, because the node or the message's sender is outside the allowed CIDRs: address={Address}")]
    public static partial void AddressRejected(ILogger logger, string name, string address);

    [LoggerMessage(6528, LogLevel.Debug, "serf: Ignoring a response from {Name} to a query that has ended")]
    public static partial void StrayResponse(ILogger logger, string name);

    [LoggerMessage(6529, LogLevel.Warning, "serf: A broadcast queue is full, so some events, queries or intents will not be sent")]
    public static partial void QueuePruned(ILogger logger);

    [LoggerMessage(6530, LogLevel.Warning, "serf: The response to a query from {Name} is too large to be relayed: address={Address}")]
    public static partial void RelayTooLarge(ILogger logger, string name, string address);

    [LoggerMessage(6531, LogLevel.Warning, "serf: Leaving without a broadcast, because the pool knows {Name} at another address")]
    public static partial void LeaveNotBroadcast(ILogger logger, string name);

    [LoggerMessage(6506, LogLevel.Information, "memberlist: Suspect {Name} has failed, no acks received: address={Address}")]
    public static partial void Suspected(ILogger logger, string name, string address);

    [LoggerMessage(6507, LogLevel.Warning, "memberlist: Refuting a suspect or dead message about this node")]
    public static partial void Refuted(ILogger logger);

    [LoggerMessage(6508, LogLevel.Debug, "memberlist: Dropped a packet: reason={Reason} from={From}")]
    public static partial void PacketDropped(ILogger logger, string reason, string from);

    [LoggerMessage(6509, LogLevel.Debug, "memberlist: Stream failed: peer={Peer} error={Error}")]
    public static partial void StreamFailed(ILogger logger, IPEndPoint peer, string error);

    [LoggerMessage(6510, LogLevel.Error, "serf: Another node in the pool has this name, this node must shut down: name={Name}")]
    public static partial void NameLost(ILogger logger, string name);

    [LoggerMessage(6511, LogLevel.Information, "serf: Attempting re-join to previously known node: {Name} {Address}")]
    public static partial void Rejoining(ILogger logger, string name, IPEndPoint address);

    [LoggerMessage(6512, LogLevel.Warning, "serf: Failed to re-join any previously known node")]
    public static partial void RejoinFailed(ILogger logger);

    [LoggerMessage(6513, LogLevel.Error, "serf: Failed to write the snapshot: path={Path} error={Error}")]
    public static partial void SnapshotFailed(ILogger logger, string path, string error);

    [LoggerMessage(6514, LogLevel.Warning, "serf: Skipped invalid snapshot lines: path={Path} lines={Lines}")]
    public static partial void SnapshotLinesSkipped(ILogger logger, string path, int lines);

    [LoggerMessage(6515, LogLevel.Information, "memberlist: Node is up: name={Name} bind={Bind} advertise={Advertise}")]
    public static partial void Started(ILogger logger, string name, IPEndPoint bind, IPEndPoint advertise);

    [LoggerMessage(6517, LogLevel.Error, "memberlist: Failed push/pull merge: {Reason} from={From}")]
    public static partial void MergeRejected(ILogger logger, string reason, IPEndPoint? from);

    [LoggerMessage(6520, LogLevel.Error, "memberlist: failed to receive: {Reason} from={From}")]
    public static partial void ReceiveFailed(ILogger logger, string reason, EndPoint from);

    [LoggerMessage(6521, LogLevel.Error, "memberlist: Decrypt packet failed: {Reason} from={From}")]
    public static partial void DecryptFailed(ILogger logger, string reason, string from);

    [LoggerMessage(6522, LogLevel.Error, "memberlist: Conflicting address for {Name}. Mine: {Mine} Theirs: {Theirs} Old state: {State}")]
    public static partial void AddressConflict(ILogger logger, string name, IPEndPoint mine, string theirs, int state);

    [LoggerMessage(6523, LogLevel.Warning, "serf: Name conflict for '{Name}' both {Mine} and {Theirs} are claiming")]
    public static partial void NameConflict(ILogger logger, string name, IPEndPoint mine, string theirs);

    [LoggerMessage(6524, LogLevel.Error,
        "serf: Node name conflicts with another node at {Theirs}. Names must be unique! (Resolution enabled: {Resolution})")]
    public static partial void OwnNameConflict(ILogger logger, string theirs, string resolution);

    [LoggerMessage(6518, LogLevel.Warning, "serf: Member is advertising a malformed reconnect timeout: rc_tm={Text}")]
    public static partial void MalformedForgetTag(ILogger logger, string text);

    [LoggerMessage(6516, LogLevel.Error, "memberlist: Gossip node loop failed")]
    public static partial void LoopFailed(ILogger logger, Exception exception);

    [LoggerMessage(6519, LogLevel.Warning, "serf: event queue is full, dropping oldest user events: dropped={Count}")]
    public static partial void EventsDropped(ILogger logger, long count);
}
