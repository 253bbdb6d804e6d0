using System.Runtime.CompilerServices;
using ByteMapInner = Consul.Fast.Storage.Tables.ByteMapNode<Consul.Fast.Storage.Tables.ByteMapNode>;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// Prefetches the paths to several keys into the CPU cache. In a large map every lookup step is a cache miss; descending level by level for
/// all keys overlaps the misses.
/// </summary>
internal static class ByteMapPrefetch
{
    /// <summary>Keys per batch: about the number of memory reads a core can have in flight.</summary>
    public const int Width = 16;

    private const int NodeLines = 3;
    private const int KeysLines = 5;

    /// <param name="keys">At most <see cref="Width"/>.</param>
    /// <param name="near">Receives each key's value, or the value of a neighboring key.</param>
    public static void PrefetchPaths<TValue>(ByteMapNode root, ReadOnlySpan<ReadOnlyMemory<byte>> keys, Span<TValue> near)
        where TValue : class
    {
        var positions = default(Positions);
        Span<ByteMapNode> nodes = positions[..keys.Length];
        nodes.Fill(root);
        // All leaves are at the same depth.
        while (nodes is [ByteMapInner, ..])
        {
            for (int i = 0; i < nodes.Length; i++)
            {
                var inner = (ByteMapInner)nodes[i];
                nodes[i] = inner.Items[inner.Keys.GetChild(keys[i].Span)];
                ProcessorCache.Prefetch(nodes[i], NodeLines);
            }

            foreach (ByteMapNode node in nodes) ProcessorCache.Prefetch(node.Keys, KeysLines);
        }

        for (int i = 0; i < nodes.Length; i++)
        {
            var leaf = (ByteMapNode<TValue>)nodes[i];
            near[i] = leaf.Items[leaf.Keys.Near(keys[i].Span)];
            leaf.Keys.Prefetch();
            ProcessorCache.Prefetch(near[i], lines: 2);
        }
    }

    [InlineArray(Width)]
    private struct Positions
    {
        private ByteMapNode _first;
    }
}
