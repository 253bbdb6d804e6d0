using System.Net;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Gossip.Node;

/// <summary>Startup options of a gossip node.</summary>
public sealed record GossipNodeOptions
{
    /// <summary>Node name, unique in the pool.</summary>
    public required string Name { get; init; }

    /// <summary>UDP and TCP listen address. With port 0, the OS picks a port that is free for both.</summary>
    public required IPEndPoint Bind { get; init; }

    /// <summary>
    /// Address advertised to other members. Null means <see cref="Bind"/>, which must then not be a wildcard address. Port 0 means the
    /// bound port.
    /// </summary>
    public IPEndPoint? Advertise { get; init; }

    /// <summary>The node's tags; at most 512 bytes when encoded.</summary>
    public IReadOnlyCollection<KeyValuePair<string, string>> Tags { get; init; } = [];

    /// <summary>The network, whose clock also drives the protocol.</summary>
    public INetwork Network { get; init; } = SystemNetwork.Instance;

    /// <summary>Receives the metrics that cannot be derived from the node's events and statistics. Must not block.</summary>
    public IMetrics Metrics { get; init; } = NoMetrics.Instance;

    public SwimOptions Swim { get; init; } = SwimOptions.ConsulLan;

    public SerfOptions Serf { get; init; } = SerfOptions.Consul;

    /// <summary>The advertised Serf protocol versions.</summary>
    public ProtocolVersions EventVersions { get; init; } = ProtocolVersions.Events;

    /// <summary>Gossip encryption keys; null for none. Key queries modify the keyring.</summary>
    public Keyring? Keyring { get; init; }

    /// <summary>If false, unencrypted messages are also accepted. Used while rolling out encryption.</summary>
    public bool VerifyIncoming { get; init; } = true;

    /// <summary>If false, outgoing messages are not encrypted. Used while rolling out encryption.</summary>
    public bool VerifyOutgoing { get; init; } = true;

    /// <summary>
    /// Called on the node's loop to persist the keyring after a key query has changed it. Must be fast and must not throw.
    /// </summary>
    public Action<Keyring>? KeyringChanged { get; init; }

    /// <summary>Decides which nodes may join the pool; null admits all. Called on the node's loop.</summary>
    public IPoolAdmission? Admission { get; init; }

    /// <summary>Runs before each reconnect to a failed member, on the thread pool; null allows all.</summary>
    public ReconnectValidator? ValidateReconnect { get; init; }

    /// <summary>File that persists the member list across restarts; null for none.</summary>
    public string? SnapshotPath { get; init; }

    /// <summary>Whether the node rejoins the members in the snapshot. If not, its owner does, with <c>FormerMembers</c>.</summary>
    public bool RejoinsAtStart { get; init; } = true;

    /// <summary>Whether to rejoin the members in the snapshot even after a graceful leave.</summary>
    public bool RejoinAfterLeave { get; init; }

    /// <summary>The number of unread events beyond which each member's events are merged, and the oldest user events dropped.</summary>
    public int EventsMax { get; init; } = 4096;

    /// <summary>Maximum open streams per source address; 0 for no limit.</summary>
    public int StreamsPerSource { get; init; } = 128;
}

/// <summary>Returns why the local state must not be sent to the address of a failed member, or null if it may be.</summary>
public delegate Task<string?> ReconnectValidator(string node, IPEndPoint address, CancellationToken cancellation);

/// <summary>Decides which nodes may join the pool. Implementations must be pure and fast.</summary>
public interface IPoolAdmission
{
    /// <summary>Returns whether a node may be a member. Called for every alive message, including the local node's.</summary>
    bool Admits(Member candidate);

    /// <summary>Returns whether the pool with these members may merge with the local pool.</summary>
    bool AdmitsMerge(IReadOnlyList<Member> members);

    /// <summary>Returns the error for joining a pool with these members, or null if the join is allowed.</summary>
    string? ValidateMerge(IReadOnlyList<Member> members) => AdmitsMerge(members) ? null : "merge refused";
}
