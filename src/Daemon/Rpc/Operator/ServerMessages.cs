using Consul.Fast.Daemon.Telemetry.Load.Core;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>A server's self-reported status.</summary>
[ConsulStruct]
public sealed record ServerReport
{
    /// <summary>The Consul.Fast version.</summary>
    public string Version { get; init; } = "";

    /// <summary>The server's clock, in nanoseconds since the Unix epoch.</summary>
    [Field("Clock")]
    public long ClockNs { get; init; }

    /// <summary>The size of the disk that holds the data directory; 0 if the server persists nothing.</summary>
    public long DiskBytes { get; init; }

    public long DiskFreeBytes { get; init; }

    /// <summary>Why the data directory cannot be written. Omitted if it can.</summary>
    [Field(OmitEmpty = true)]
    public string DiskError { get; init; } = "";

    /// <summary>Whether the Raft data was deleted or moved while the server was running. Omitted if false.</summary>
    [Field(OmitEmpty = true)]
    public bool DataMissing { get; init; }

    /// <summary>The expiry of the server's certificate, in seconds since the Unix epoch; 0 if it has none.</summary>
    public long CertificateEnd { get; init; }

    /// <summary>The <c>ip:port</c> of the known leader; empty if there is none.</summary>
    public string Leader { get; init; } = "";

    /// <summary>The time since the last contact with the leader, formatted as in <see cref="RaftStats"/>.</summary>
    public string LastContact { get; init; } = "";

    public ulong LastIndex { get; init; }

    public ulong LastTerm { get; init; }

    /// <summary>The cluster ID of the server's Raft log; empty if not yet known.</summary>
    public string Cluster { get; init; } = "";

    /// <summary>Whether the cluster was recovered without this server.</summary>
    public bool GivenUp { get; init; }

    /// <summary>Why the server is fenced and rejects requests; empty when it is not.</summary>
    public string FenceReason { get; init; } = "";

    /// <summary>Whether the server is the leader, Connect is enabled, and the CA is unable to sign.</summary>
    public bool AuthorityDown { get; init; }

    /// <summary>Why the CA is unable to sign; empty if it can sign, or if the cause is not known yet.</summary>
    [Field("CAError")]
    public string CaError { get; init; } = "";

    /// <summary>The problems that will stop the leader's CA unless an operator acts, such as an expiring Vault token.</summary>
    [Field("CAWarning")]
    public string CaWarning { get; init; } = "";

    /// <summary>On the leader, describes the intentions of <c>config_entries.bootstrap</c> that were skipped. Omitted if none.</summary>
    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? SkippedIntentions { get; init; }

    /// <summary>Why the last scheduled snapshot failed; empty if it succeeded.</summary>
    public string BackupError { get; init; } = "";

    /// <summary>Whether the server has no snapshot schedule. Omitted if it has one, and by Consul.Fast 0.5.0.</summary>
    [Field(OmitEmpty = true)]
    public bool BackupsDisabled { get; init; }

    /// <summary>Whether the server has a recent scheduled snapshot. Omitted if it has none, and by Consul.Fast 0.5.0.</summary>
    [Field(OmitEmpty = true)]
    public bool BackupsFresh { get; init; }

    /// <summary>Whether the server has <c>restore</c> set, but its cluster has never restored a snapshot. Omitted if false.</summary>
    [Field(OmitEmpty = true)]
    public bool RestoreIgnored { get; init; }

    /// <summary>The cluster's state level, as far as the server has applied the log.</summary>
    public int StateLevel { get; init; }

    /// <summary>Whether the server has ignored an idempotency key, and the state level is still too low. Omitted if false.</summary>
    [Field(OmitEmpty = true)]
    public bool IgnoresIdempotencyKeys { get; init; }

    /// <summary>The server's <c>performance.raft_multiplier</c>.</summary>
    public int RaftMultiplier { get; init; }

    /// <summary>The estimated memory of the KV store, including its history.</summary>
    [Field("KVStoreBytes")]
    public long KvStoreBytes { get; init; }

    /// <summary>The part of <c>KVStoreBytes</c> that is history.</summary>
    [Field("KVHistoryBytes")]
    public long KvHistoryBytes { get; init; }

    /// <summary>The size limit for the KV store that the server enforces while it is the leader; 0 if it has none.</summary>
    [Field("KVStoreLimitBytes")]
    public long KvStoreLimitBytes { get; init; }

    /// <summary>
    /// The typical figures of the last minute: each is the median of its means over ten seconds. Null for Consul.Fast 0.3.0.
    /// </summary>
    public ServerLoad? Load { get; init; }

    /// <summary>The mean figures of the last 5 to 15 seconds. Null for Consul.Fast 0.3.0.</summary>
    public ServerLoad? RecentLoad { get; init; }
}

/// <summary>The status of a server in the datacenter, as observed by another server.</summary>
[ConsulStruct]
public sealed record ServerCondition
{
    [Field("ID")]
    public string Id { get; init; } = "";

    public string Node { get; init; } = "";

    public string Address { get; init; } = "";

    /// <summary>The Serf status: <c>alive</c>, <c>failed</c>, <c>left</c>, or <c>none</c>.</summary>
    public string Status { get; init; } = "";

    /// <summary>Whether the server is in the Raft configuration.</summary>
    public bool InRaft { get; init; }

    public bool Voter { get; init; }

    /// <summary>Whether the server is a read replica. Absent if it is not.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public bool ReadReplica { get; init; }

    /// <summary>The <c>bootstrap_expect</c> value in the server's gossip tags; 0 if it has none.</summary>
    public int BootstrapExpect { get; init; }

    /// <summary>The highest state level that the server supports, from its gossip tags; null if it is not in the pool.</summary>
    public int? MaxStateLevel { get; init; }

    /// <summary>The server's <c>max_state_level</c>, from its gossip tags; null if it is not set.</summary>
    public int? StateLevelCap { get; init; }

    /// <summary>Whether the server responded to the RPC, even if only with an error.</summary>
    public bool Answers { get; init; }

    /// <summary>Whether the server started without Raft data, and has not caught up with a leader since. Absent if false.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public bool Unproven { get; init; }

    /// <summary>Why there is no report; empty when there is one.</summary>
    public string Error { get; init; } = "";

    /// <summary>How far the server's clock is ahead of the querying server's, in nanoseconds.</summary>
    [Field("ClockAhead")]
    public long ClockAheadNs { get; init; }

    public ServerReport Report { get; init; } = new();
}

/// <summary>Requests that the cluster has at least the given state level.</summary>
[ConsulStruct]
public sealed record RaftRaiseLevelRequest(string Datacenter, int Level, string Token) : IDatacenterRequest
{
    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>Requests a leadership transfer.</summary>
/// <param name="Id">The ID of the target server; empty to choose the most up-to-date server.</param>
[ConsulStruct]
public sealed record RaftTransferLeaderRequest(string Datacenter, [property: Field("ID")] string Id, string Token) : IDatacenterRequest
{
    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>Requests recovery of the cluster without its lost servers.</summary>
[ConsulStruct]
public sealed record RaftRecoverRequest : IDatacenterRequest
{
    public string Datacenter { get; init; } = "";

    /// <summary>The IDs of the servers to abandon. They must be exactly the servers that do not respond.</summary>
    public IReadOnlyList<string> GivenUp { get; init; } = [];

    public string Token { get; init; } = "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>Notifies a surviving server of the recovered cluster's new ID.</summary>
[ConsulStruct]
public sealed record RaftForceNewClusterRequest : IDatacenterRequest
{
    public string Datacenter { get; init; } = "";

    public string Cluster { get; init; } = "";

    /// <summary>Whether this server restarts the cluster, initially as its only member.</summary>
    public bool Lead { get; init; }

    public string Token { get; init; } = "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}
