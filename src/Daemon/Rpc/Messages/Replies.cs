using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>A node and its services, sorted by ID. Both are null for an unknown node.</summary>
[ConsulStruct]
public sealed record NodeServiceList(Node? Node, IReadOnlyList<NodeService>? Services)
{
    public static readonly NodeServiceList None = new(null, null);

    internal static NodeServiceList Filter(ReplyFilter filter, NodeServiceList found)
    {
        if (found.Node is null || filter.Authorizer.ReadsCatalog) return found;
        if (!filter.Node(found.Node.Name)) return None;
        IReadOnlyList<NodeService>? services = found.Services is null ? null : filter.ServicesByName(found.Services);
        return ReferenceEquals(services, found.Services) ? found : found with { Services = services };
    }
}

/// <summary>A node and its services in the older format, as a map keyed by ID. The whole reply is null for an unknown node.</summary>
[ConsulStruct]
public sealed record NodeServices(Node? Node, SortedMap<NodeService>? Services)
{
    public static NodeServices? Create(NodeServiceList found) => found.Node is null ? null : new NodeServices(
        found.Node,
        SortedMap<NodeService>.Create((found.Services ?? []).Select(static service => KeyValuePair.Create(service.Id, service))));

    internal static NodeServices? Filter(ReplyFilter filter, NodeServices? found) => found?.Node is null || filter.Authorizer.ReadsCatalog
        ? found
        : Create(NodeServiceList.Filter(filter, new NodeServiceList(found.Node, found.Services?.Select(static p => p.Value).ToList())));
}

/// <summary>The instances of all services, and the links from gateways to services. A list is null if nothing was found.</summary>
[ConsulStruct(IsReply = true)]
public sealed record IndexedNodesWithGateways(IReadOnlyList<CheckServiceNode>? Nodes, IReadOnlyList<GatewayService>? Gateways)
{
    /// <summary>The instances imported from cluster peers, sorted by peer.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public IReadOnlyList<CheckServiceNode>? ImportedNodes { get; init; }

    /// <summary>Returns the instances of a brief list, which covers one catalog: the cluster peer's, or else the local one.</summary>
    internal IReadOnlyList<CheckServiceNode> GetInstances(string peer) => (peer.Length == 0 ? Nodes : ImportedNodes) ?? [];

    internal static IndexedNodesWithGateways Shown(ReplyFilter filter, IndexedNodesWithGateways found)
    {
        IReadOnlyList<CheckServiceNode>? instances = found.Nodes is null ? null : filter.Instances(found.Nodes);
        if (filter.Authorizer.ReadsCatalog) return instances == found.Nodes ? found : found with { Nodes = instances };
        return new(instances, found.Gateways is null ? null : GatewayLinks.ForAll(filter, found.Gateways))
        {
            ImportedNodes = filter.Imports(found.ImportedNodes),
        };
    }
}

/// <summary>All nodes with their services and checks. A list is null if nothing was found.</summary>
/// <param name="ImportedDump">The nodes imported from cluster peers, sorted by peer.</param>
[ConsulStruct(IsReply = true)]
public sealed record IndexedNodeDump(
    IReadOnlyList<NodeInfo>? Dump, [property: Field(OmitEmptyInMsgPack = true)] IReadOnlyList<NodeInfo>? ImportedDump)
{
    /// <summary>Returns the nodes of a brief list, which covers one catalog: the cluster peer's, or else the local one.</summary>
    internal IReadOnlyList<NodeInfo> GetNodes(string peer) => (peer.Length == 0 ? Dump : ImportedDump) ?? [];

    internal static IndexedNodeDump Shown(ReplyFilter filter, IndexedNodeDump found)
    {
        IndexedNodeDump shown = new(found.Dump is null ? null : filter.Infos(found.Dump), filter.Imports(found.ImportedDump));
        return shown == found ? found : shown;
    }
}

/// <param name="LastContact">
/// The time since the last contact with the leader as a duration string, <c>never</c>, or <c>0</c> on the leader.
/// </param>
/// <param name="LastIndex">The index of the last log entry.</param>
/// <param name="LastTerm">The term of the last log entry.</param>
[ConsulStruct]
public sealed record RaftStats(string LastContact, ulong LastIndex, ulong LastTerm)
{
    /// <inheritdoc cref="ServerCondition.Unproven"/>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public bool Unproven { get; init; }
}

[ConsulStruct("RaftConfigurationResponse")]
public sealed record RaftConfiguration([property: Field(EmptyAsNil = true)] IReadOnlyList<RaftConfigurationServer> Servers, ulong Index)
{
    /// <summary>The cluster's state level. Absent if the replying server has no state levels.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public int? StateLevel { get; init; }
}

[ConsulStruct("RaftServer")]
public sealed record RaftConfigurationServer(
    [property: Field("ID")] string Id, string Node, string Address, bool Leader, string ProtocolVersion, bool Voter)
{
    /// <summary>The last index of the server's log at the leader's latest health check; 0 in a follower's reply.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public ulong LastIndex { get; init; }

    /// <summary>The highest state level that the server supports. Absent for level 0.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public int MaxStateLevel { get; init; }

    /// <summary>Whether the server is a read replica. Absent if it is not.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public bool ReadReplica { get; init; }
}

/// <summary>The result of a keyring operation in one gossip pool.</summary>
[ConsulStruct]
public sealed record KeyringResponse
{
    /// <summary>Whether this is the WAN pool rather than a datacenter's LAN pool.</summary>
    [Field("WAN")]
    public bool Wan { get; init; }

    public string Datacenter { get; init; } = "";

    /// <summary>Always empty, because segments are an Enterprise feature.</summary>
    public string Segment { get; init; } = "";

    /// <summary>Messages from members, keyed by member name.</summary>
    [Field(OmitEmpty = true)]
    public SortedMap<string> Messages { get; init; } = SortedMap<string>.Empty;

    /// <summary>The number of members that have each base64 key installed.</summary>
    public SortedMap<int> Keys { get; init; } = SortedMap<int>.Empty;

    /// <summary>The number of members that use each key as their primary key.</summary>
    public SortedMap<int> PrimaryKeys { get; init; } = SortedMap<int>.Empty;

    /// <summary>The number of members that were queried.</summary>
    public int NumNodes { get; init; }

    /// <summary>Empty if every member of the pool responded successfully.</summary>
    [Field(OmitEmpty = true)]
    public string Error { get; init; } = "";
}
