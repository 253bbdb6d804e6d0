using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>A <c>kv_replication</c> rule as other datacenters see it: with its datacenter, and without its token.</summary>
[ConsulStruct]
public sealed record KvReplicationLink
{
    /// <summary>The destination datacenter.</summary>
    public string Datacenter { get; init; } = "";

    public string DestinationPrefix { get; init; } = "";

    public string SourceDatacenter { get; init; } = "";

    public string Prefix { get; init; } = "";

    public IReadOnlyList<string> Excludes { get; init; } = [];
}

/// <summary>Requests the replication rules through which keys arrive under a prefix. <c>MaxQueryTime</c> limits the search.</summary>
[ConsulStruct]
public sealed class KvUpstreamRequest : QueryRequest
{
    public string Prefix { get; set; } = "";

    /// <summary>The rules that have already been followed. Skipping them ends the search in a cycle.</summary>
    public IReadOnlyList<KvReplicationLink> Known { get; set; } = [];
}

/// <summary>The reply to a <see cref="KvUpstreamRequest"/>.</summary>
[ConsulStruct]
public sealed record KvUpstream
{
    /// <summary>The known rules, and those that were found.</summary>
    public IReadOnlyList<KvReplicationLink> Links { get; init; } = [];

    /// <summary>Whether a datacenter upstream could not be queried, so that rules may be missing.</summary>
    public bool IsIncomplete { get; init; }
}
