namespace Consul.Fast.Storage.State.Downgrade;

/// <summary>Collects what a downgrade drops or changes, for the operator.</summary>
internal sealed class DowngradeReport
{
    private readonly SortedDictionary<string, SortedSet<string>> _fieldsByKind = new(StringComparer.Ordinal);
    private readonly List<string> _changes = [];
    private readonly HashSet<string> _seenChanges = new(StringComparer.Ordinal);

    /// <summary>One line for each kind of record that lost fields, then one line for each change.</summary>
    public IEnumerable<string> Lines => _fieldsByKind
        .Select(static kind => $"{kind.Key}: dropped unsupported fields: {string.Join(", ", kind.Value)}")
        .Concat(_changes);

    /// <param name="kind">The kind of record, in the plural.</param>
    public void AddFields(string kind, IEnumerable<string> names)
    {
        foreach (string name in names)
        {
            if (!_fieldsByKind.TryGetValue(kind, out SortedSet<string>? known)) _fieldsByKind[kind] = known = new(StringComparer.Ordinal);
            known.Add(name);
        }
    }

    /// <summary>Records a change that prevents a record from becoming more permissive. Identical changes are reported once.</summary>
    /// <param name="unknown">The fields that made the change necessary.</param>
    public void AddChange(string record, string change, IEnumerable<string> unknown)
    {
        string line = $"{record}: {change} (unsupported: {string.Join(", ", unknown.Distinct().Order(StringComparer.Ordinal))})";
        if (_seenChanges.Add(line)) _changes.Add(line);
    }
}
