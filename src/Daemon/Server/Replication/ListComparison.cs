namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>One object in a replicated list.</summary>
/// <param name="Hash">The hash of the object's content.</param>
/// <param name="Secret">A token's secret ID, which the hash does not cover; empty for other objects and for redacted tokens.</param>
internal readonly record struct ListedObject(string Id, byte[]? Hash, string Secret = "");

/// <summary>The changes that make a local list match the primary datacenter's list. IDs are sorted.</summary>
/// <param name="Changed">The objects to fetch and store.</param>
/// <param name="Recreated">The changed tokens that have a new secret. Storing such a token would leave the old secret valid.</param>
internal sealed record ListComparison(IReadOnlyList<string> Deleted, IReadOnlyList<string> Changed, IReadOnlyList<string> Recreated)
{
    /// <summary>Compares content and ignores indexes, because a snapshot restore changes objects without raising their indexes.</summary>
    public static ListComparison Create(IEnumerable<ListedObject> local, IEnumerable<ListedObject> remote)
    {
        // Legacy tokens without an accessor ID are not replicated.
        Dictionary<string, ListedObject> unmatched = local.Where(static item => item.Id.Length > 0)
            .ToDictionary(static item => item.Id, StringComparer.OrdinalIgnoreCase);
        List<string> changed = [], recreated = [];
        foreach (ListedObject item in remote.Where(static item => item.Id.Length > 0))
        {
            bool exists = unmatched.Remove(item.Id, out ListedObject replica);
            bool hasNewSecret = exists && item.Secret.Length > 0 && item.Secret != replica.Secret;
            if (hasNewSecret) recreated.Add(item.Id);
            if (!exists || hasNewSecret || !replica.Hash.AsSpan().SequenceEqual(item.Hash)) changed.Add(item.Id);
        }

        changed.Sort(StringComparer.Ordinal);
        recreated.Sort(StringComparer.Ordinal);
        return new ListComparison([.. unmatched.Keys.Order(StringComparer.Ordinal)], changed, recreated);
    }
}
