using ByteMapInner = Consul.Fast.Storage.Tables.ByteMapNode<Consul.Fast.Storage.Tables.ByteMapNode>;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// Finds the differences between two versions of a <see cref="ByteMap{TValue}"/>. It skips the subtrees that both versions share, so its
/// cost depends on the changes between them, not on their size. The versions may be in either order, or unrelated.
/// </summary>
internal static class ByteMapDiff
{
    /// <summary>Enumerates the keys that are in only one version, or whose values are different objects, in key order.</summary>
    public static IEnumerable<ByteMapChange<T>> Compare<T>(ByteMap<T> before, ByteMap<T> after)
        where T : class
    {
        (List<ByteMapNode> oldLeaves, List<ByteMapNode> newLeaves) = FindUnsharedLeaves(before.Root, after.Root);
        using IEnumerator<ByteMapEntry<T>> oldRows = GetEntries<T>(oldLeaves).GetEnumerator();
        using IEnumerator<ByteMapEntry<T>> newRows = GetEntries<T>(newLeaves).GetEnumerator();
        bool hasOld = oldRows.MoveNext(), hasNew = newRows.MoveNext();
        while (hasOld || hasNew)
        {
            int order = !hasOld ? 1 : !hasNew ? -1 : oldRows.Current.Key.SequenceCompareTo(newRows.Current.Key);
            T? oldValue = order <= 0 ? oldRows.Current.Value : null, newValue = order >= 0 ? newRows.Current.Value : null;
            if (!ReferenceEquals(oldValue, newValue))
                yield return new((order <= 0 ? oldRows : newRows).Current.Key.ToArray(), oldValue, newValue);
            if (order <= 0) hasOld = oldRows.MoveNext();
            if (order >= 0) hasNew = newRows.MoveNext();
        }
    }

    /// <summary>Descends both trees level by level. A shared subtree has the same height in both, so it appears at the same step.</summary>
    private static (List<ByteMapNode> Left, List<ByteMapNode> Right) FindUnsharedLeaves(ByteMapNode? leftRoot, ByteMapNode? rightRoot)
    {
        List<ByteMapNode> left = leftRoot is null ? [] : [leftRoot], right = rightRoot is null ? [] : [rightRoot];
        int leftHeight = GetHeight(leftRoot), rightHeight = GetHeight(rightRoot);
        for (int height = Math.Max(leftHeight, rightHeight); ; height--)
        {
            HashSet<ByteMapNode> shared = [.. left.Intersect(right)];
            left.RemoveAll(shared.Contains);
            right.RemoveAll(shared.Contains);
            if (height == 0) return (left, right);
            if (height <= leftHeight) left = GetChildren(left);
            if (height <= rightHeight) right = GetChildren(right);
        }
    }

    private static int GetHeight(ByteMapNode? node) => node is ByteMapInner inner ? 1 + GetHeight(inner.Items[0]) : 0;

    private static List<ByteMapNode> GetChildren(List<ByteMapNode> parents)
    {
        var children = new List<ByteMapNode>(parents.Count * ByteMapNode.Capacity);
        foreach (ByteMapNode parent in parents) children.AddRange(((ByteMapInner)parent).Items[..parent.Count]);
        return children;
    }

    private static IEnumerable<ByteMapEntry<T>> GetEntries<T>(List<ByteMapNode> leaves)
    {
        foreach (ByteMapNode<T> leaf in leaves.Cast<ByteMapNode<T>>())
        {
            for (int i = 0; i < leaf.Count; i++) yield return new ByteMapEntry<T>(leaf.Keys[i], leaf.Items[i]);
        }
    }
}

/// <param name="Before">Null if the key was added.</param>
/// <param name="After">Null if the key was removed.</param>
internal readonly record struct ByteMapChange<T>(byte[] Key, T? Before, T? After)
    where T : class;
