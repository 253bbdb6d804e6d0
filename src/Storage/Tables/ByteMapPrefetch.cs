using System.Runtime.CompilerServices;
using ByteMapInner = Consul.Fast.Storage.Tables.ByteMapNode<Consul.Fast.Storage.Tables.ByteMapNode>;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// Brings the ways to several keys into the processor's cache. In a large map each step of a lookup waits for memory; going down for
/// all keys level by level, they wait together.
/// </summary>
internal static class ByteMapPrefetch
{
    /// <summary>Keys at a time: about as many reads as a core can have under way.</summary>
    public const int Width = 16;

    private const int NodeLines = 3;
    private const int KeysLines = 6;

    /// <param name="keys">At most <see cref="Width"/>.</param>
    /// <param name="near">Gets for each key its value, or that of a neighbour.</param>
    public static void Ways<TValue>(ByteMapNode root, ReadOnlySpan<ReadOnlyMemory<byte>> keys, Span<TValue> near)
        where TValue : class
    {
        var places = default(Places);
        Span<ByteMapNode> nodes = places[..keys.Length];
        nodes.Fill(root);
        // All leaves are at one depth.
        while (nodes is [ByteMapInner, ..])
        {
            for (int i = 0; i < nodes.Length; i++)
            {
                var inner = (ByteMapInner)nodes[i];
                nodes[i] = inner.Items[inner.Keys.ChildOf(keys[i].Span)];
                ProcessorCache.Prefetch(nodes[i], NodeLines);
            }

            foreach (ByteMapNode node in nodes) ProcessorCache.Prefetch(node.Keys, KeysLines);
        }

        for (int i = 0; i < nodes.Length; i++)
        {
            var leaf = (ByteMapNode<TValue>)nodes[i];
            int position = leaf.Keys.Near(keys[i].Span);
            near[i] = leaf.Items[position];
            ProcessorCache.Prefetch(leaf.Keys[position], lines: 1);
            ProcessorCache.Prefetch(near[i], lines: 2);
        }
    }

    [InlineArray(Width)]
    private struct Places
    {
        private ByteMapNode _first;
    }
}
