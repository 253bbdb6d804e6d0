using System.Runtime.CompilerServices;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Compares result items that a query builds from state store rows. Rows are immutable, so items that consist of the same row objects
/// have the same encoding.
/// </summary>
internal sealed class RowIdentity : IEqualityComparer<CheckServiceNode>, IEqualityComparer<ServiceInstance>
{
    public static readonly RowIdentity Comparer = new();

    /// <summary>Returns whether two lists have the same rows in the same order.</summary>
    public static bool AreSame<T>(IReadOnlyList<T> one, IReadOnlyList<T> other, Func<T, T, bool> isSameRow)
    {
        if (ReferenceEquals(one, other)) return true;
        if (one.Count != other.Count) return false;
        for (int i = 0; i < one.Count; i++)
        {
            if (!isSameRow(one[i], other[i])) return false;
        }

        return true;
    }

    public static bool HaveSameTags(ServiceTags left, ServiceTags right) =>
        ReferenceEquals(left, right) || (left.Service == right.Service && left.Tags.SequenceEqual(right.Tags));

    public bool Equals(CheckServiceNode? x, CheckServiceNode? y) => x is null || y is null ? ReferenceEquals(x, y) : x.HasSameRows(y);

    public int GetHashCode(CheckServiceNode obj)
    {
        int hash = Combine(obj.Node, obj.Service);
        for (int i = 0; i < obj.Checks.Count; i++) hash = HashCode.Combine(hash, RuntimeHelpers.GetHashCode(obj.Checks[i]));
        return hash;
    }

    public bool Equals(ServiceInstance? x, ServiceInstance? y) =>
        ReferenceEquals(x?.Node, y?.Node) && ReferenceEquals(x?.Service, y?.Service);

    public int GetHashCode(ServiceInstance obj) => Combine(obj.Node, obj.Service);

    private static int Combine(Node node, NodeService service) =>
        HashCode.Combine(RuntimeHelpers.GetHashCode(node), RuntimeHelpers.GetHashCode(service));
}
