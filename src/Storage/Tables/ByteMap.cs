using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using ByteMapInner = Consul.Fast.Storage.Tables.ByteMapNode<Consul.Fast.Storage.Tables.ByteMapNode>;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// An immutable ordered map with byte-string keys (a B+ tree). Versions share what they have in common, so keeping one
/// costs nothing and any thread may read it. Changed through a <see cref="ByteMapEdit{TValue}"/>.
/// </summary>
internal sealed class ByteMap<TValue>(ByteMapNode? root, int count)
{
    public static readonly ByteMap<TValue> Empty = new(null, 0);

    /// <summary>The same object as long as nothing has changed; null for the empty map.</summary>
    public ByteMapNode? Root { get; } = root;

    public int Count { get; } = count;

    public bool TryGet(ReadOnlySpan<byte> key, [MaybeNullWhen(false)] out TValue value) => TryGet(Root, key, out value);

    public TValue? Get(ReadOnlySpan<byte> key) => TryGet(Root, key, out TValue? value) ? value : default;

    /// <summary>All entries in key order.</summary>
    public ByteMapRange<TValue> All() => new(Root, default);

    /// <summary>The entries whose key starts with <paramref name="prefix"/>, in key order.</summary>
    public ByteMapRange<TValue> WithPrefix(ReadOnlySpan<byte> prefix) => new(Root, prefix);

    /// <summary>Those of them that do not come before <paramref name="start"/>, which is the prefix or a key with it.</summary>
    public ByteMapRange<TValue> WithPrefix(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> start) => new(Root, prefix, start);

    internal static bool TryGet(ByteMapNode? node, ReadOnlySpan<byte> key, [MaybeNullWhen(false)] out TValue value)
    {
        while (node is ByteMapInner inner) node = inner.Items[inner.Keys.ChildOf(key)];
        if (node is not null)
        {
            int position = node.Keys.Search(key, out bool found);
            if (found)
            {
                // A node that is no inner one is a leaf of this map.
                value = Unsafe.As<ByteMapNode<TValue>>(node).Items[position];
                return true;
            }
        }

        value = default;
        return false;
    }
}
