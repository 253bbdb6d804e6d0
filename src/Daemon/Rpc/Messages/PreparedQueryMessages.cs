using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

[ConsulStruct]
public sealed class PreparedQuerySpecificRequest : QueryRequest
{
    [Field("QueryID")]
    public string QueryId { get; set; } = "";
}

/// <summary>Runs a prepared query, or shows what would be run.</summary>
[ConsulStruct]
public sealed class PreparedQueryExecuteRequest : QueryRequest
{
    /// <summary>The special node names in <see cref="QuerySource.Node"/> and in a query's <c>Near</c>.</summary>
    public const string NearAgent = "_agent";
    public const string NearIp = "_ip";

    [Field("QueryIDOrName")]
    public string QueryIdOrName { get; set; } = "";

    /// <summary>Most instances to answer; 0 for all.</summary>
    public int Limit { get; set; }

    /// <summary>Instances that can be reached over the mesh, whatever the query says.</summary>
    public bool Connect { get; set; }

    public override QuerySource Source { get; set; } = QuerySource.None;

    /// <summary>The agent that asks.</summary>
    public QuerySource Agent { get; set; } = QuerySource.None;
}

/// <summary>Runs a query of another datacenter, which looks for instances elsewhere and has nothing of its own.</summary>
[ConsulStruct]
public sealed class PreparedQueryExecuteRemoteRequest : QueryRequest
{
    public PreparedQuery Query { get; set; } = new();

    public int Limit { get; set; }

    public bool Connect { get; set; }
}

[ConsulStruct(IsReply = true)]
public sealed record PreparedQueryExecuteResponse
{
    public static readonly PreparedQueryExecuteResponse None = new();

    /// <summary>The service whose instances these are.</summary>
    public string Service { get; init; } = "";

    public IReadOnlyList<CheckServiceNode>? Nodes { get; init; }

    [Field("DNS")]
    public QueryDnsOptions Dns { get; init; } = new();

    /// <summary>The datacenter of the instances.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>How many other datacenters were asked.</summary>
    public int Failovers { get; init; }
}
