using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The status of ACL replication from the primary datacenter. The indexes are the primary's.</summary>
[ConsulStruct("ACLReplicationStatus")]
public sealed record AclReplicationStatus
{
    public bool Enabled { get; init; }

    public bool Running { get; init; }

    public string SourceDatacenter { get; init; } = "";

    /// <summary><c>policies</c>, or <c>tokens</c> if tokens are replicated too.</summary>
    public string ReplicationType { get; init; } = "";

    /// <summary>The replicated policy index.</summary>
    public ulong ReplicatedIndex { get; init; }

    public ulong ReplicatedRoleIndex { get; init; }

    public ulong ReplicatedTokenIndex { get; init; }

    /// <summary>The time of the last successful replication of any object type.</summary>
    public GoTime LastSuccess { get; init; }

    public GoTime LastError { get; init; }

    /// <summary>Lists the replicators that are failing, with the reason for each; empty if none is. Consul 1.10 lacks this field.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public string LastErrorMessage { get; init; } = "";
}
