using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>A node and its services ordered by id. Both are null for an unknown node.</summary>
[ConsulStruct]
public sealed record NodeServiceList(Node? Node, IReadOnlyList<NodeService>? Services)
{
    public static readonly NodeServiceList None = new(null, null);

    internal static NodeServiceList Filter(ReplyFilter filter, NodeServiceList found)
    {
        if (found.Node is null || filter.Rights.ReadsCatalog) return found;
        if (!filter.Node(found.Node.Name)) return None;
        IReadOnlyList<NodeService>? services = found.Services is null ? null : filter.ServicesByName(found.Services);
        return ReferenceEquals(services, found.Services) ? found : found with { Services = services };
    }
}

/// <summary>The same in the older form: services by id. There is none for an unknown node.</summary>
[ConsulStruct]
public sealed record NodeServices(Node? Node, SortedMap<NodeService>? Services)
{
    public static NodeServices? Of(NodeServiceList found) => found.Node is null ? null : new NodeServices(
        found.Node,
        SortedMap<NodeService>.Create((found.Services ?? []).Select(static service => KeyValuePair.Create(service.Id, service))));

    internal static NodeServices? Filter(ReplyFilter filter, NodeServices? found) => found?.Node is null || filter.Rights.ReadsCatalog
        ? found : Of(NodeServiceList.Filter(filter, new NodeServiceList(found.Node, found.Services?.Select(static p => p.Value).ToList())));
}

/// <summary>Instances of all services, and which of them gateways lead to. Null where nothing was found.</summary>
[ConsulStruct(IsReply = true)]
public sealed record IndexedNodesWithGateways(IReadOnlyList<CheckServiceNode>? Nodes, IReadOnlyList<GatewayService>? Gateways)
{
    internal static IndexedNodesWithGateways Shown(ReplyFilter filter, IndexedNodesWithGateways found)
    {
        if (filter.Rights.ReadsCatalog) return found;
        return new(
            found.Nodes is null ? null : filter.Instances(found.Nodes),
            found.Gateways is null ? null : GatewayLinks.OfAll(filter, found.Gateways));
    }
}

/// <param name="LastContact">Duration text since the last contact with the leader, <c>never</c>, or <c>0</c> on the leader.</param>
/// <param name="LastIndex">Of the last entry in the log.</param>
/// <param name="LastTerm">Of the same entry.</param>
[ConsulStruct]
public sealed record RaftStats(string LastContact, ulong LastIndex, ulong LastTerm);

[ConsulStruct("RaftConfigurationResponse")]
public sealed record RaftConfiguration([property: Field(EmptyAsNil = true)] IReadOnlyList<RaftConfigurationServer> Servers, ulong Index);

[ConsulStruct("RaftServer")]
public sealed record RaftConfigurationServer(
    [property: Field("ID")] string Id, string Node, string Address, bool Leader, string ProtocolVersion, bool Voter);

/// <summary>How an operation on the keys of a gossip pool went.</summary>
[ConsulStruct]
public sealed record KeyringResponse
{
    /// <summary>The pool of all servers; else that of the datacenter.</summary>
    [Field("WAN")]
    public bool Wan { get; init; }

    public string Datacenter { get; init; } = "";

    /// <summary>Always empty in this edition.</summary>
    public string Segment { get; init; } = "";

    /// <summary>Messages of the members, by their names.</summary>
    [Field(OmitEmpty = true)]
    public SortedMap<string> Messages { get; init; } = SortedMap<string>.Empty;

    /// <summary>Number of members by key in base64.</summary>
    public SortedMap<int> Keys { get; init; } = SortedMap<int>.Empty;

    /// <summary>Number of members by the key that they encrypt with.</summary>
    public SortedMap<int> PrimaryKeys { get; init; } = SortedMap<int>.Empty;

    /// <summary>Members that were asked.</summary>
    public int NumNodes { get; init; }

    /// <summary>Empty when every member of the pool answered and succeeded.</summary>
    [Field(OmitEmpty = true)]
    public string Error { get; init; } = "";
}
