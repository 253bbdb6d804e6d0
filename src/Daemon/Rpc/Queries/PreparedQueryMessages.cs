using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

[ConsulStruct]
public sealed class PreparedQuerySpecificRequest : QueryRequest
{
    [Field("QueryID")]
    public string QueryId { get; set; } = "";
}

/// <summary>Executes or explains a prepared query.</summary>
[ConsulStruct]
public sealed class PreparedQueryExecuteRequest : QueryRequest
{
    /// <summary>The special node names in <see cref="QuerySource.Node"/> and in a query's <c>Near</c>.</summary>
    public const string NearAgent = "_agent";
    public const string NearIp = "_ip";

    [Field("QueryIDOrName")]
    public string QueryIdOrName { get; set; } = "";

    /// <summary>The maximum number of instances to return; 0 for no limit.</summary>
    public int Limit { get; set; }

    /// <summary>Forces Connect-capable instances, regardless of the query's own setting.</summary>
    public bool Connect { get; set; }

    public override QuerySource Source { get; set; } = QuerySource.None;

    /// <summary>The agent that sent the request.</summary>
    public QuerySource Agent { get; set; } = QuerySource.None;

    /// <summary>
    /// Allows the server to leave the shuffle to the caller, by replying with <see cref="PreparedQueryExecuteResponse.TieGroupEnds"/>.
    /// Consul neither sends nor reads it.
    /// </summary>
    [Field(OmitEmptyInMsgPack = true)]
    public bool CallerShuffles { get; set; }

    internal override int HashTarget() => HashCode.Combine(QueryIdOrName);
}

/// <summary>Executes a query on behalf of another datacenter that has no instances and is failing over.</summary>
[ConsulStruct]
public sealed class PreparedQueryExecuteRemoteRequest : QueryRequest
{
    public PreparedQuery Query { get; set; } = new();

    public int Limit { get; set; }

    public bool Connect { get; set; }

    /// <summary>Called repeatedly while this request waits for a datacenter whose servers are all silent.</summary>
    internal Action? OnSilence { get; set; }
}

[ConsulStruct(IsReply = true)]
public sealed record PreparedQueryExecuteResponse
{
    public static readonly PreparedQueryExecuteResponse None = new();

    /// <summary>The service that was queried.</summary>
    public string Service { get; init; } = "";

    public IReadOnlyList<CheckServiceNode>? Nodes { get; init; }

    [Field("DNS")]
    public QueryDnsOptions Dns { get; init; } = new();

    /// <summary>The datacenter that the instances are in; empty if they are imported.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>The cluster peer that the instances are imported from.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public string PeerName { get; init; } = "";

    /// <summary>The number of remote datacenters and cluster peers that were queried.</summary>
    public int Failovers { get; init; }

    /// <summary>The error of a failover datacenter, if no datacenter returned instances. Consul neither sends nor reads it.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public string FailoverError { get; init; } = "";

    /// <summary>
    /// The <see cref="TieGroups"/> of <see cref="Nodes"/> that the caller must shuffle; null if the order is final. Set only for
    /// <see cref="PreparedQueryExecuteRequest.CallerShuffles"/>.
    /// </summary>
    [Field(OmitEmptyInMsgPack = true)]
    public IReadOnlyList<int>? TieGroupEnds { get; init; }

    /// <summary>
    /// The <see cref="QuerySelection"/>, with which an agent judges its own instances during an outage. Set only with
    /// <see cref="TieGroupEnds"/>, and only if the requesting agent has an instance in <see cref="Nodes"/>.
    /// </summary>
    [Field(OmitEmptyInMsgPack = true)]
    public ServiceQuery? Selection { get; init; }

    /// <summary>Returns this reply with only the selected instances, in their order and tie groups.</summary>
    public PreparedQueryExecuteResponse Where(Func<CheckServiceNode, bool> isSelected)
    {
        IReadOnlyList<CheckServiceNode> instances = Nodes ?? [];
        int[] selected = [.. Enumerable.Range(0, instances.Count).Where(index => isSelected(instances[index]))];
        return this with
        {
            Nodes = [.. selected.Select(index => instances[index])],
            TieGroupEnds = TieGroupEnds?.Select(end => selected.Count(index => index < end)).Distinct().ToArray(),
        };
    }

    /// <summary>Returns whether another reply has the same fields, and the same row objects in the same order.</summary>
    public bool HasSameRows(PreparedQueryExecuteResponse other) => ReferenceEquals(this, other)
        || (this with { Nodes = other.Nodes, TieGroupEnds = other.TieGroupEnds, Selection = other.Selection } == other
            && (ReferenceEquals(Nodes, other.Nodes)
                || (Nodes ?? []).SequenceEqual<CheckServiceNode>(other.Nodes ?? [], ReferenceEqualityComparer.Instance))
            && (TieGroupEnds ?? []).SequenceEqual(other.TieGroupEnds ?? []));
}
