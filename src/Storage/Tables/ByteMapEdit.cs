using System.Diagnostics.CodeAnalysis;
using Consul.Fast.Net;
using ByteMapInner = Consul.Fast.Storage.Tables.ByteMapNode<Consul.Fast.Storage.Tables.ByteMapNode>;

namespace Consul.Fast.Storage.Tables;

/// <summary>
/// A copy-on-write editor for a <see cref="ByteMap{TValue}"/>: nodes created since the last <see cref="Freeze"/> are modified in place, and
/// all others are copied first, so older versions never change. Not thread safe.
/// </summary>
internal sealed class ByteMapEdit<TValue>(ByteMap<TValue> map)
{
    private ByteMap<TValue> _frozen = map;
    private ByteMapNode? _root = map.Root;
    private int _count = map.Count;
    private long _owner = ByteMapOwner.Next();

    public int Count => _count;

    /// <summary>Null while the map is empty.</summary>
    public ByteMapNode? Root => _root;

    /// <summary>Returns the current contents as an immutable version. Later changes copy nodes again.</summary>
    public ByteMap<TValue> Freeze()
    {
        if (ReferenceEquals(_frozen.Root, _root) && _frozen.Count == _count) return _frozen;
        Invariant.Check(_root is null ? _count == 0 : _count > 0, $"state table has a count that contradicts its rows");
        _frozen = new ByteMap<TValue>(_root, _count);
        _owner = ByteMapOwner.Next();
        return _frozen;
    }

    /// <summary>Discards all changes made since <paramref name="version"/> was frozen.</summary>
    public void Reset(ByteMap<TValue> version)
    {
        _frozen = version;
        _root = version.Root;
        _count = version.Count;
        _owner = ByteMapOwner.Next();
    }

    public bool TryGet(ReadOnlySpan<byte> key, [MaybeNullWhen(false)] out TValue value) => ByteMap<TValue>.TryGet(_root, key, out value);

    public TValue? Get(ReadOnlySpan<byte> key) => ByteMap<TValue>.TryGet(_root, key, out TValue? value) ? value : default;

    /// <summary>Enumerates the entries with a prefix. The map must not be modified during enumeration.</summary>
    public ByteMapRange<TValue> WithPrefix(ReadOnlySpan<byte> prefix) => new(_root, prefix);

    /// <summary>Adds or replaces an entry. The map stores a copy of the key.</summary>
    public void Set(ReadOnlySpan<byte> key, TValue value)
    {
        if (_root is null)
        {
            var leaf = new ByteMapNode<TValue>(_owner);
            leaf.Insert(0, key, value);
            _root = leaf;
            _count = 1;
            return;
        }

        ByteMapNode left = Set(_root, key, value, out ByteMapNode? split);
        _root = left;
        if (split is null) return;
        var root = new ByteMapInner(_owner);
        root.Insert(0, left.Keys[0], left);
        root.Insert(1, split.Keys[0], split);
        _root = root;
    }

    public bool Remove(ReadOnlySpan<byte> key)
    {
        if (_root is null || !ByteMap<TValue>.TryGet(_root, key, out _)) return false;
        _root = RemoveExisting(_root, key);
        _count--;
        TrimRoot();
        return true;
    }

    /// <summary>Removes every key that starts with <paramref name="prefix"/>, dropping whole subtrees where possible.</summary>
    /// <returns>The number of keys removed.</returns>
    public int RemovePrefix(ReadOnlySpan<byte> prefix)
    {
        if (_root is null || !new ByteMapRange<TValue>(_root, prefix).MoveNext()) return 0;
        int before = _count;
        _root = RemovePrefix(_root, prefix);
        TrimRoot();
        return before - _count;
    }

    /// <param name="split">The new right sibling if the node was split, otherwise null.</param>
    private ByteMapNode Set(ByteMapNode node, ReadOnlySpan<byte> key, TValue value, out ByteMapNode? split)
    {
        if (node is not ByteMapInner shared) return SetInLeaf((ByteMapNode<TValue>)node, key, value, out split);
        ByteMapInner inner = shared.EditableBy(_owner);
        int position = inner.Keys.LowerBound(key, out bool found);
        if (position == 0 && !found) inner.SetKey(0, key);
        else if (!found) position--;
        inner.Items[position] = Set(inner.Items[position], key, value, out ByteMapNode? childSplit);
        split = childSplit is null ? null : Insert(inner, position + 1, childSplit.Keys[0], childSplit);
        return inner;
    }

    private ByteMapNode<TValue> SetInLeaf(ByteMapNode<TValue> shared, ReadOnlySpan<byte> key, TValue value, out ByteMapNode? split)
    {
        ByteMapNode<TValue> leaf = shared.EditableBy(_owner);
        int position = leaf.Keys.LowerBound(key, out bool found);
        split = null;
        if (found)
        {
            leaf.Items[position] = value;
            return leaf;
        }

        _count++;
        split = Insert(leaf, position, key, value);
        return leaf;
    }

    /// <returns>The new right sibling if the node was full, otherwise null.</returns>
    private static ByteMapNode<TItem>? Insert<TItem>(ByteMapNode<TItem> node, int position, ReadOnlySpan<byte> key, TItem item)
    {
        if (node.Count < ByteMapNode.Capacity)
        {
            node.Insert(position, key, item);
            return null;
        }

        int cut = CutFor(position, node.Count);
        ByteMapNode<TItem> right = node.SplitAt(cut);
        if (position >= cut) right.Insert(position - cut, key, item);
        else node.Insert(position, key, item);
        return right;
    }

    /// <summary>
    /// Returns the split position: at the end for appends, so ascending keys leave full nodes behind, and otherwise in the middle.
    /// </summary>
    private static int CutFor(int position, int count) => position == count ? count : count / 2;

    private ByteMapNode? RemoveExisting(ByteMapNode node, ReadOnlySpan<byte> key)
    {
        if (node is not ByteMapInner shared)
        {
            if (node.Count == 1) return null;
            ByteMapNode<TValue> leaf = ((ByteMapNode<TValue>)node).EditableBy(_owner);
            leaf.RemoveRun(leaf.Keys.LowerBound(key, out _), 1);
            return leaf;
        }

        ByteMapInner inner = shared.EditableBy(_owner);
        int position = inner.Keys.GetChild(key);
        ReplaceChild(inner, position, RemoveExisting(inner.Items[position], key));
        return inner.Count == 0 ? null : inner;
    }

    private ByteMapNode? RemovePrefix(ByteMapNode node, ReadOnlySpan<byte> prefix)
    {
        if (node is not ByteMapInner shared) return RemovePrefixInLeaf((ByteMapNode<TValue>)node, prefix);
        ByteMapInner inner = shared.EditableBy(_owner);
        int position = inner.Keys.GetChild(prefix);
        ByteMapNode? first = RemovePrefix(inner.Items[position], prefix);
        if (first is null) inner.RemoveRun(position, 1);
        else inner.Items[position++] = first;

        // A child is entirely within the range if both its lower bound and its successor's are.
        int last = inner.Keys.GetEnd(prefix, position) - 1;
        if (last >= position)
        {
            for (int i = position; i < last; i++) _count -= GetCount(inner.Items[i]);
            ByteMapNode? rest = RemovePrefix(inner.Items[last], prefix);
            if (rest is not null) inner.Items[last] = rest;
            inner.RemoveRun(position, last - position + (rest is null ? 1 : 0));
        }

        for (int i = Math.Min(position, inner.Count - 1); i >= 0 && i >= position - 1; i--) MergeIfSmall(inner, i);
        return inner.Count == 0 ? null : inner;
    }

    private ByteMapNode<TValue>? RemovePrefixInLeaf(ByteMapNode<TValue> leaf, ReadOnlySpan<byte> prefix)
    {
        int position = leaf.Keys.LowerBound(prefix, out _);
        int length = leaf.Keys.GetEnd(prefix, position) - position;
        if (length == 0) return leaf;
        _count -= length;
        if (length == leaf.Count) return null;
        ByteMapNode<TValue> editable = leaf.EditableBy(_owner);
        editable.RemoveRun(position, length);
        return editable;
    }

    private static int GetCount(ByteMapNode node)
    {
        if (node is not ByteMapInner inner) return node.Count;
        int count = 0;
        for (int i = 0; i < inner.Count; i++) count += GetCount(inner.Items[i]);
        return count;
    }

    private void ReplaceChild(ByteMapInner inner, int position, ByteMapNode? child)
    {
        if (child is null)
        {
            inner.RemoveRun(position, 1);
            return;
        }

        inner.Items[position] = child;
        MergeIfSmall(inner, position);
    }

    private void MergeIfSmall(ByteMapInner parent, int position)
    {
        if (parent.Items[position].Count >= ByteMapNode.MinCount) return;
        int left = position > 0 ? position - 1 : position;
        if (left + 1 >= parent.Count) return;
        ByteMapNode right = parent.Items[left + 1];
        if (parent.Items[left].Count + right.Count > ByteMapNode.Capacity) return;
        parent.Items[left] = parent.Items[left] is ByteMapInner inner
            ? Merge(inner, (ByteMapInner)right)
            : MergeLeaves((ByteMapNode<TValue>)parent.Items[left], (ByteMapNode<TValue>)right);
        parent.RemoveRun(left + 1, 1);
    }

    private ByteMapNode<TValue> MergeLeaves(ByteMapNode<TValue> left, ByteMapNode<TValue> right)
    {
        // Searches would silently miss keys that are out of order.
        Invariant.Check(left.Keys[left.Count - 1].AsSpan().SequenceCompareTo(right.Keys[0]) < 0, $"state table has keys out of order");
        return Merge(left, right);
    }

    private ByteMapNode<TItem> Merge<TItem>(ByteMapNode<TItem> left, ByteMapNode<TItem> right)
    {
        ByteMapNode<TItem> merged = left.EditableBy(_owner);
        merged.Append(right);
        return merged;
    }

    private void TrimRoot()
    {
        while (_root is ByteMapInner { Count: 1 } inner) _root = inner.Items[0];
    }
}

/// <summary>Allocates unique edit IDs, so a node can belong to only one edit.</summary>
internal static class ByteMapOwner
{
    private static long _last;

    public static long Next() => Interlocked.Increment(ref _last);
}
