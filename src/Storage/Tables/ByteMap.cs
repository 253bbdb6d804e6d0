using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using ByteMapInner = Consul.Fast.Storage.Tables.ByteMapNode<Consul.Fast.Storage.Tables.ByteMapNode>;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// An immutable ordered map with byte-string keys (a B+ tree). Versions share unchanged nodes, so retaining a version needs no copy and any
/// thread may read it. Modified through a <see cref="ByteMapEdit{TValue}"/>.
/// </summary>
internal sealed class ByteMap<TValue>(ByteMapNode? root, int count) : ITable<TValue>
{
    public static readonly ByteMap<TValue> Empty = new(null, 0);

    /// <summary>The root node, which is the same object as long as the map is unchanged; null for an empty map.</summary>
    public ByteMapNode? Root { get; } = root;

    public int Count { get; } = count;

    public bool TryGet(ReadOnlySpan<byte> key, [MaybeNullWhen(false)] out TValue value) => TryGet(Root, key, out value);

    public TValue? Get(ReadOnlySpan<byte> key) => TryGet(Root, key, out TValue? value) ? value : default;

    /// <summary>Enumerates all entries in key order.</summary>
    public ByteMapRange<TValue> All() => new(Root, default);

    /// <summary>Enumerates the entries whose key starts with <paramref name="prefix"/>, in key order.</summary>
    public ByteMapRange<TValue> WithPrefix(ReadOnlySpan<byte> prefix) => new(Root, prefix);

    /// <summary>Enumerates the entries with a prefix, starting at <paramref name="start"/>, which must begin with the prefix.</summary>
    public ByteMapRange<TValue> WithPrefix(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> start) => new(Root, prefix, start);

    public IEnumerable<ByteMapEntry<TValue>> Enumerate() => Root is null ? [] : Enumerate(Root);

    /// <summary>Returns the last entry whose key is not greater than <paramref name="key"/>, or null.</summary>
    /// <param name="inclusive">False to require a smaller key.</param>
    internal static ByteMapEntry<TValue>? FindFloor(ByteMapNode? node, ReadOnlySpan<byte> key, bool inclusive = true)
    {
        if (node is null) return null;
        ByteMapNode? preceding = null;
        while (node is ByteMapInner inner)
        {
            int child = inner.Keys.GetChild(key);
            if (child > 0) preceding = inner.Items[child - 1];
            node = inner.Items[child];
        }

        int position = node.Keys.LowerBound(key, out bool found);
        if (found && inclusive) return GetEntry(node, position);
        if (position > 0) return GetEntry(node, position - 1);
        // An inner node has only lower bounds, so all keys of the leaf may be greater.
        while (preceding is ByteMapInner inner) preceding = inner.Items[inner.Count - 1];
        return preceding is null ? null : GetEntry(preceding, preceding.Count - 1);
    }

    internal static bool TryGet(ByteMapNode? node, ReadOnlySpan<byte> key, [MaybeNullWhen(false)] out TValue value)
    {
        while (node is ByteMapInner inner) node = inner.Items[inner.Keys.GetChild(key)];
        if (node is not null)
        {
            int position = node.Keys.Search(key, out bool found);
            if (found)
            {
                // The cast is safe: any node that is not an inner node is a leaf of this map.
                value = Unsafe.As<ByteMapNode<TValue>>(node).Items[position];
                return true;
            }
        }

        value = default;
        return false;
    }

    private static ByteMapEntry<TValue> GetEntry(ByteMapNode leaf, int position) =>
        new(leaf.Keys[position], ((ByteMapNode<TValue>)leaf).Items[position]);

    private static IEnumerable<ByteMapEntry<TValue>> Enumerate(ByteMapNode node)
    {
        for (int i = 0; i < node.Count; i++)
        {
            if (node is not ByteMapInner inner) yield return GetEntry(node, i);
            else foreach (ByteMapEntry<TValue> entry in Enumerate(inner.Items[i])) yield return entry;
        }
    }
}
