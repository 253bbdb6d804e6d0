using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Intention queries. Each intention is a source in its destination's config entry. The legacy table is used until a leader has migrated it
/// to config entries.
/// </summary>
public sealed partial class ClusterState
{
    /// <summary>Returns whether intentions are stored as config entries.</summary>
    public bool HasIntentionEntries(WatchSet? watches) =>
        SystemMetadata(SystemMetadataEntry.IntentionFormat, watches) == SystemMetadataEntry.IntentionsAreConfigEntries;

    /// <summary>Returns all intentions, highest precedence first.</summary>
    public QueryResult<IReadOnlyList<Intention>> Intentions(WatchSet? watches) => HasIntentionEntries(watches)
        ? new(IndexOf(IndexNames.ConfigEntries), IntentionList.Sorted(IntentionEntries(watches).SelectMany(IntentionList.Flatten)))
        : OldIntentions(watches);

    /// <summary>Returns the intentions in the legacy table.</summary>
    public QueryResult<IReadOnlyList<Intention>> OldIntentions(WatchSet? watches) =>
        new(IndexOf(IndexNames.Intentions), IntentionList.Sorted(Rows(LegacyIntentions.Table, [], watches)));

    /// <summary>Returns the intentions that match a local service as destination or source, including wildcard intentions.</summary>
    /// <param name="isSource">Matches the service as the source instead of the destination.</param>
    /// <param name="withPeers">
    /// Includes a destination's sources in cluster peers. A client that drops the peer's name would apply them to a local service.
    /// </param>
    public QueryResult<IReadOnlyList<Intention>> IntentionsFor(string service, bool isSource, WatchSet? watches, bool withPeers = false)
    {
        if (!HasIntentionEntries(watches))
        {
            QueryResult<IReadOnlyList<Intention>> old = OldIntentions(watches);
            return old with { Value = [.. old.Value.Where(one => IsFor(isSource ? one.SourceName : one.DestinationName))] };
        }

        IEnumerable<Intention> found = isSource
            ? IntentionEntries(watches).SelectMany(entry => IntentionList.FlattenFrom(entry, service))
            : new HashSet<string> { service, ConfigEntryKinds.Wildcard }
                .Select(name => IntentionEntry(name, watches)).OfType<ServiceIntentionsConfigEntry>().SelectMany(IntentionList.Flatten);
        if (isSource || !withPeers) found = found.Where(static one => one.SourcePeer.Length == 0);
        return new(IndexOf(IndexNames.ConfigEntries), IntentionList.Sorted(found));

        bool IsFor(string name) => name == ConfigEntryKinds.Wildcard || name == service;
    }

    /// <summary>Returns the intention with exactly this source and destination, or null if there is none.</summary>
    /// <param name="peer">The cluster peer of the source; empty for a local service.</param>
    public QueryResult<Intention?> IntentionBetween(string source, string destination, WatchSet? watches, string peer = "")
    {
        if (!HasIntentionEntries(watches))
        {
            QueryResult<IReadOnlyList<Intention>> old = OldIntentions(watches);
            return new(old.Index, old.Value.FirstOrDefault(one => IsFromSource(one) && one.DestinationName == destination));
        }

        Intention? found = IntentionEntry(destination, watches) is { } entry
            ? IntentionList.Flatten(entry).FirstOrDefault(IsFromSource) : null;
        return new(IndexOf(IndexNames.ConfigEntries), found);

        bool IsFromSource(Intention intention) => intention.SourceName == source && intention.SourcePeer == peer;
    }

    /// <summary>Returns an intention by ID, or null if there is none. Only intentions written through the legacy API have an ID.</summary>
    /// <param name="id">A UUID.</param>
    public QueryResult<Intention?> IntentionById(string id, WatchSet? watches)
    {
        byte[] key = RowKey.FromUuid(id);
        if (!HasIntentionEntries(watches)) return new(IndexOf(IndexNames.Intentions), Row(LegacyIntentions.Table, key, watches));
        Intention? found = Row(ConfigEntryWriter.ByIntentionId, key, watches) is { } entryKey
            && Row(ConfigEntryWriter.Table, entryKey, watches) is ServiceIntentionsConfigEntry entry
                ? IntentionList.Flatten(entry).FirstOrDefault(intention => intention.Id == id) : null;
        return new(IndexOf(IndexNames.ConfigEntries), found);
    }

    private ServiceIntentionsConfigEntry? IntentionEntry(string destination, WatchSet? watches) =>
        Row(ConfigEntryWriter.Table, ConfigEntryWriter.GetKey(ConfigEntryKinds.ServiceIntentions, destination), watches)
            as ServiceIntentionsConfigEntry;

    private IEnumerable<ServiceIntentionsConfigEntry> IntentionEntries(WatchSet? watches) =>
        Rows(ConfigEntryWriter.Table, ConfigEntryWriter.GetKey(ConfigEntryKinds.ServiceIntentions, ""), watches)
            .Cast<ServiceIntentionsConfigEntry>();
}
