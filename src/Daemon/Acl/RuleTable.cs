namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// The merged rules for one resource type. Rows are sorted by name and each links to its longest matching prefix rule, so a lookup is one
/// binary search plus a few parent links. Immutable; lookups do not allocate.
/// </summary>
/// <typeparam name="T"><c>byte</c> for binary names, otherwise <c>char</c>.</typeparam>
internal sealed class RuleTable<T>
    where T : unmanaged, IComparable<T>, IEquatable<T>
{
    private readonly Row[] _rows;

    /// <param name="rules">Each name with the levels of its exact rule and its prefix rule.</param>
    public RuleTable(IEnumerable<(T[] Name, AccessLevel Exact, AccessLevel Prefix)> rules)
    {
        _rows = [.. rules.Select(static rule => new Row(rule.Name, rule.Exact, rule.Prefix, Parent: -1))];
        Array.Sort(_rows, static (left, right) => left.Name.AsSpan().SequenceCompareTo(right.Name));
        for (int i = 1; i < _rows.Length; i++) _rows[i] = _rows[i] with { Parent = GetPrefixRule(_rows[i].Name, i - 1) };
    }

    /// <summary>Returns the level for a name: from the exact rule, otherwise from the longest matching prefix rule.</summary>
    public AccessLevel Find(ReadOnlySpan<T> name)
    {
        int at = LastUpTo(name);
        if (at >= 0 && _rows[at].Exact != AccessLevel.None && name.SequenceEqual(_rows[at].Name)) return _rows[at].Exact;
        return PrefixLevel(GetPrefixRule(name, at));
    }

    /// <summary>Returns the effective level for writing every name under a prefix.</summary>
    public AccessLevel FindWriteBelow(ReadOnlySpan<T> prefix)
    {
        int at = LastUpTo(prefix);
        AccessLevel above = PrefixLevel(GetPrefixRule(prefix, at));
        if (above is not (AccessLevel.None or AccessLevel.Write)) return AccessLevel.Deny;
        int below = at >= 0 && prefix.SequenceEqual(_rows[at].Name) ? at : at + 1;
        for (; below < _rows.Length && _rows[below].Name.AsSpan().StartsWith(prefix); below++)
        {
            if (!_rows[below].IsNoneOr(AccessLevel.Write)) return AccessLevel.Deny;
        }

        return above;
    }

    /// <summary>Returns whether access to all names with a prefix is granted.</summary>
    /// <returns>Null if no prefix rule covers the prefix and no rule under it denies access.</returns>
    public bool? GrantsBelow(ReadOnlySpan<T> prefix, AccessLevel wanted)
    {
        int at = LastUpTo(prefix);
        int below = at >= 0 && prefix.SequenceEqual(_rows[at].Name) ? at : at + 1;
        for (; below < _rows.Length && _rows[below].Name.AsSpan().StartsWith(prefix); below++)
        {
            if (!_rows[below].IsNoneOr(wanted)) return false;
        }

        AccessLevel above = PrefixLevel(GetPrefixRule(prefix, at));
        return above == AccessLevel.None ? null : above.Grants(wanted);
    }

    /// <summary>Returns whether access to all names is granted: no rule denies it, and the empty-prefix rule grants it.</summary>
    /// <returns>Null if there is no empty-prefix rule and no rule denies access.</returns>
    public bool? GrantsAll(AccessLevel wanted)
    {
        if (Array.Exists(_rows, row => !row.IsNoneOr(wanted))) return false;
        return PrefixLevel(GetPrefixRule([], LastUpTo([]))) == AccessLevel.None ? null : true;
    }

    /// <summary>Returns whether any rule grants access to some name.</summary>
    /// <returns>Null if there is no empty-prefix rule and no rule grants access.</returns>
    public bool? GrantsAny(AccessLevel wanted)
    {
        if (Array.Exists(_rows, row => row.Exact.Grants(wanted) || row.Prefix.Grants(wanted))) return true;
        return PrefixLevel(GetPrefixRule([], LastUpTo([]))) == AccessLevel.None ? null : false;
    }

    private AccessLevel PrefixLevel(int row) => row < 0 ? AccessLevel.None : _rows[row].Prefix;

    /// <summary>Returns the index of the last row that sorts at or before the name, or -1.</summary>
    private int LastUpTo(ReadOnlySpan<T> name)
    {
        int low = 0;
        int high = _rows.Length - 1;
        while (low <= high)
        {
            int middle = (low + high) >>> 1;
            if (_rows[middle].Name.AsSpan().SequenceCompareTo(name) <= 0) low = middle + 1;
            else high = middle - 1;
        }

        return high;
    }

    /// <summary>
    /// Returns the index of the longest prefix rule that matches the name, or -1. All rows between that rule and the name share the rule's
    /// prefix, so following parent links from the last of them reaches the rule.
    /// </summary>
    private int GetPrefixRule(ReadOnlySpan<T> name, int from)
    {
        int at = from;
        while (at >= 0 && (_rows[at].Prefix == AccessLevel.None || !name.StartsWith(_rows[at].Name))) at = _rows[at].Parent;
        return at;
    }

    /// <param name="Parent">Index of the longest prefix rule that is a proper prefix of this name, or -1.</param>
    private readonly record struct Row(T[] Name, AccessLevel Exact, AccessLevel Prefix, int Parent)
    {
        public bool IsNoneOr(AccessLevel wanted) =>
            (Exact == AccessLevel.None || Exact.Grants(wanted)) && (Prefix == AccessLevel.None || Prefix.Grants(wanted));
    }
}
