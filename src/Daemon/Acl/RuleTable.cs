namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// The merged rules for the names of one resource. Names stand in order, each knowing the longest prefix rule that it begins with, so
/// that one search and a few steps up find the rule for any name. Immutable; asking allocates nothing.
/// </summary>
/// <typeparam name="T">Bytes for names that are bytes, otherwise characters.</typeparam>
internal sealed class RuleTable<T>
    where T : unmanaged, IComparable<T>, IEquatable<T>
{
    private readonly Row[] _rows;

    /// <param name="rules">Names with the levels of their exact and their prefix rule.</param>
    public RuleTable(IEnumerable<(T[] Name, AccessLevel Exact, AccessLevel Prefix)> rules)
    {
        _rows = [.. rules.Select(static rule => new Row(rule.Name, rule.Exact, rule.Prefix, Parent: -1))];
        Array.Sort(_rows, static (left, right) => left.Name.AsSpan().SequenceCompareTo(right.Name));
        for (int i = 1; i < _rows.Length; i++) _rows[i] = _rows[i] with { Parent = PrefixRuleOf(_rows[i].Name, i - 1) };
    }

    /// <summary>What rules say about the name: the exact one, otherwise the longest that it begins with.</summary>
    public AccessLevel Find(ReadOnlySpan<T> name)
    {
        int at = LastUpTo(name);
        if (at >= 0 && _rows[at].Exact != AccessLevel.None && name.SequenceEqual(_rows[at].Name)) return _rows[at].Exact;
        return PrefixLevel(PrefixRuleOf(name, at));
    }

    /// <summary>What rules say about everything that begins with the prefix at once, to be written.</summary>
    public AccessLevel FindWriteBelow(ReadOnlySpan<T> prefix)
    {
        int at = LastUpTo(prefix);
        AccessLevel above = PrefixLevel(PrefixRuleOf(prefix, at));
        if (above is not (AccessLevel.None or AccessLevel.Write)) return AccessLevel.Deny;
        int below = at >= 0 && prefix.SequenceEqual(_rows[at].Name) ? at : at + 1;
        for (; below < _rows.Length && _rows[below].Name.AsSpan().StartsWith(prefix); below++)
        {
            if (!_rows[below].IsNoneOr(AccessLevel.Write)) return AccessLevel.Deny;
        }

        return above;
    }

    /// <summary>Whether all names are granted: no rule refuses, and the rule for every name grants.</summary>
    /// <returns>Null when there is no rule for every name and none refuses.</returns>
    public bool? GrantsAll(AccessLevel wanted)
    {
        if (Array.Exists(_rows, row => !row.IsNoneOr(wanted))) return false;
        return PrefixLevel(PrefixRuleOf([], LastUpTo([]))) == AccessLevel.None ? null : true;
    }

    /// <summary>Whether any name is granted by a rule.</summary>
    /// <returns>Null when there is no rule for every name and none grants.</returns>
    public bool? GrantsAny(AccessLevel wanted)
    {
        if (Array.Exists(_rows, row => row.Exact.Grants(wanted) || row.Prefix.Grants(wanted))) return true;
        return PrefixLevel(PrefixRuleOf([], LastUpTo([]))) == AccessLevel.None ? null : false;
    }

    private AccessLevel PrefixLevel(int row) => row < 0 ? AccessLevel.None : _rows[row].Prefix;

    /// <summary>The greatest name that is not behind this one, or -1.</summary>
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
    /// The longest prefix rule that the name begins with, or -1. All between that rule and the name in order begin with the rule's
    /// name too, so the way up from the last of them passes it.
    /// </summary>
    private int PrefixRuleOf(ReadOnlySpan<T> name, int from)
    {
        int at = from;
        while (at >= 0 && (_rows[at].Prefix == AccessLevel.None || !name.StartsWith(_rows[at].Name))) at = _rows[at].Parent;
        return at;
    }

    /// <param name="Parent">The longest prefix rule that this name begins with and is longer than, or -1.</param>
    private readonly record struct Row(T[] Name, AccessLevel Exact, AccessLevel Prefix, int Parent)
    {
        public bool IsNoneOr(AccessLevel wanted) =>
            (Exact == AccessLevel.None || Exact.Grants(wanted)) && (Prefix == AccessLevel.None || Prefix.Grants(wanted));
    }
}
