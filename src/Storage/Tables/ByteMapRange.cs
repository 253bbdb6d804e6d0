using System.Diagnostics;
using System.Runtime.CompilerServices;
using ByteMapInner = Consul.Fast.Storage.Tables.ByteMapNode<Consul.Fast.Storage.Tables.ByteMapNode>;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// An allocation-free enumerator over the entries with a common prefix, in key order. The map version must not be modified during
/// enumeration; published versions never are.
/// </summary>
internal ref struct ByteMapRange<TValue>
{
    /// <summary>A full tree of this height would not fit in memory.</summary>
    private const int MaxHeight = 16;

    private readonly ReadOnlySpan<byte> _prefix;
    private NodeStack _inners;
    private PositionStack _positions;
    private int _height;
    private ByteMapNode<TValue>? _leaf;
    private int _position;

    // The position just past the leaf's last key that has the prefix.
    private int _end;

    public ByteMapRange(ByteMapNode? root, ReadOnlySpan<byte> prefix)
        : this(root, prefix, prefix)
    {
    }

    /// <param name="start">The key to start at, which must begin with <paramref name="prefix"/>.</param>
    public ByteMapRange(ByteMapNode? root, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> start)
    {
        _prefix = prefix;
        if (root is null) return;
        ByteMapNode node = root;
        while (node is ByteMapInner inner)
        {
            int child = inner.Keys.GetChild(start);
            Push(inner, child);
            node = inner.Items[child];
        }

        _leaf = (ByteMapNode<TValue>)node;
        _position = node.Keys.LowerBound(start, out _) - 1;
        _end = node.Keys.GetEnd(prefix, _position + 1);
    }

    public readonly ByteMapEntry<TValue> Current => new(_leaf!.Keys[_position], _leaf.Items[_position]);

    /// <summary>The value of <see cref="Current"/>, without the cost of locating its key.</summary>
    public readonly TValue CurrentValue => _leaf!.Items[_position];

    public readonly ByteMapRange<TValue> GetEnumerator() => this;

    public bool MoveNext() => ++_position < _end || NextLeaf();

    private bool NextLeaf()
    {
        if (_leaf is null || _end < _leaf.Count) return false;
        while (_height > 0)
        {
            ByteMapInner parent = _inners[_height - 1];
            int next = _positions[_height - 1] + 1;
            if (next == parent.Count)
            {
                _height--;
                continue;
            }

            _positions[_height - 1] = next;
            ByteMapNode node = parent.Items[next];
            while (node is ByteMapInner inner)
            {
                Push(inner, 0);
                node = inner.Items[0];
            }

            _leaf = (ByteMapNode<TValue>)node;
            _position = 0;
            _end = node.Keys.GetEnd(_prefix, 0);
            return _end > 0;
        }

        _leaf = null;
        return false;
    }

    private void Push(ByteMapInner inner, int position)
    {
        Debug.Assert(_height < MaxHeight, "tree higher than any that fits memory");
        _inners[_height] = inner;
        _positions[_height] = position;
        _height++;
    }

    [InlineArray(MaxHeight)]
    private struct NodeStack
    {
        private ByteMapInner _first;
    }

    [InlineArray(MaxHeight)]
    private struct PositionStack
    {
        private int _first;
    }
}

/// <summary>An entry of a <see cref="ByteMap{TValue}"/>. It stays valid when the map is modified.</summary>
internal readonly struct ByteMapEntry<TValue>(ArraySegment<byte> key, TValue value)
{
    public ReadOnlySpan<byte> Key => key;

    /// <summary>The key, in a form that outlives this struct.</summary>
    public ArraySegment<byte> KeySegment => key;

    public TValue Value => value;
}
