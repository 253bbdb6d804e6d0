using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Maintains the tables that let a write validate only the discovery chains that it can affect. Both tables follow from the stored config
/// entries alone, regardless of the order in which those were written or restored.
/// </summary>
internal static class ChainIndex
{
    /// <summary>Routers, splitters, resolvers and ingress gateways, by each service that they reference, then by kind and name.</summary>
    public static readonly DerivedTable<IConfigEntry> Referrers = new();

    /// <summary>
    /// The intentions that are inconsistent with their destination's chain, by entry key. A snapshot can contain them, and a write can
    /// cause them by spelling a name in another case.
    /// </summary>
    private static readonly DerivedTable<IConfigEntry> s_inconsistent = new();

    private static readonly Comparer<byte[]> s_keyOrder = Comparer<byte[]>.Create(static (x, y) => x.AsSpan().SequenceCompareTo(y));

    /// <summary>Updates the tables after an entry was written or deleted.</summary>
    /// <param name="before">Null if the entry was created.</param>
    /// <param name="after">Null if the entry was deleted.</param>
    public static void ReplaceEntry(StateEdit edit, IConfigEntry? before, IConfigEntry? after)
    {
        IConfigEntry changed = after ?? before ?? throw new ArgumentNullException(nameof(after));
        foreach (byte[] reference in GetReferenceKeys(before)) edit.Remove(Referrers, reference);
        foreach (byte[] reference in GetReferenceKeys(after)) edit.Set(Referrers, reference, changed);
        edit.Remove(s_inconsistent, GetKey(changed));

        var entries = new StoredConfigEntries(edit);
        IEnumerable<IConfigEntry> affected = changed switch
        {
            ServiceIntentionsConfigEntry => after is null ? [] : [after],
            ProxyConfigEntry => entries.GetByKind(ConfigEntryKinds.ServiceIntentions),
            _ => ChainDependents.IsServiceInput(changed.EntryKind) ? FindDependentIntentions(entries, changed.Name) : [],
        };
        foreach (ServiceIntentionsConfigEntry intentions in affected.Cast<ServiceIntentionsConfigEntry>())
        {
            if (ConfigEntryGraph.IsConsistent(entries, intentions)) edit.Remove(s_inconsistent, GetKey(intentions));
            else edit.Set(s_inconsistent, GetKey(intentions), intentions);
        }
    }

    /// <inheritdoc cref="IValidatedEntries.GetIntentionsToCheck"/>
    public static IEnumerable<IConfigEntry> FindIntentionsToCheck(StoredConfigEntries entries, string service) =>
        FindDependentIntentions(entries, service).Concat(entries.GetRows(s_inconsistent, []))
            .DistinctBy(static intentions => intentions.Name).OrderBy(GetKey, s_keyOrder);

    private static IEnumerable<IConfigEntry> FindDependentIntentions(StoredConfigEntries entries, string service) =>
        ChainDependents.Find(entries, service)
            .Select(name => entries.Find(ConfigEntryKinds.ServiceIntentions, name)).OfType<IConfigEntry>();

    private static IEnumerable<byte[]> GetReferenceKeys(IConfigEntry? entry) =>
        entry is null ? [] : RelatedServices.Find(entry).Select(byte[] (service) => [.. RowKey.GetScope(service), .. GetKey(entry)]);

    private static byte[] GetKey(IConfigEntry entry) => ConfigEntryWriter.GetKey(entry.EntryKind, entry.Name);
}
