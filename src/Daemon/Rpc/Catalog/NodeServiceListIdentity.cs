using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Compares a node and its services by the identity of their state store rows.</summary>
internal sealed class NodeServiceListIdentity : IEqualityComparer<NodeServiceList>
{
    /// <summary>Treats the whole result as one row, so that the node is omitted from the reply along with its services.</summary>
    public static readonly ConditionalRead<NodeServiceList> Conditional = ConditionalRead.Rows<NodeServiceList, NodeServiceList>(
        static found => found.Node is null ? [] : [found],
        static (_, rows) => rows.Count == 0 ? NodeServiceList.None : rows[0],
        new NodeServiceListIdentity());

    public bool Equals(NodeServiceList? x, NodeServiceList? y) => ReferenceEquals(x?.Node, y?.Node)
        && (x?.Services is { } left && y?.Services is { } right
            ? left.SequenceEqual<NodeService>(right, ReferenceEqualityComparer.Instance) : ReferenceEquals(x?.Services, y?.Services));

    public int GetHashCode(NodeServiceList obj)
    {
        int hash = RuntimeHelpers.GetHashCode(obj.Node);
        foreach (NodeService service in obj.Services ?? []) hash = HashCode.Combine(hash, RuntimeHelpers.GetHashCode(service));
        return hash;
    }
}
