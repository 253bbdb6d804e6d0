using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The status of one key prefix that is replicated from another datacenter.</summary>
[ConsulStruct]
public sealed record KvReplicationStatus
{
    public string SourceDatacenter { get; init; } = "";

    public string Prefix { get; init; } = "";

    public string DestinationPrefix { get; init; } = "";

    /// <summary>The source's index up to which changes have been replicated; 0 until this leader has read the source.</summary>
    public ulong ReplicatedIndex { get; init; }

    /// <summary>How long the destination has been behind the source, or unable to read it; 0 if it is up to date.</summary>
    public double LagSeconds { get; init; }

    /// <summary>Why the last attempt failed; empty if it succeeded.</summary>
    public string Error { get; init; } = "";

    /// <summary>Whether the rule is stopped because its keys would be replicated back to it. <see cref="Error"/> has the details.</summary>
    public bool InCycle { get; init; }

    /// <summary>The number of local keys that the source lacks, but that are not safe to delete.</summary>
    public int RetainedKeys { get; init; }

    /// <summary>Why keys are retained; empty if none is.</summary>
    public string RetainedReason { get; init; } = "";
}
