using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Reads of intentions. Each is a source in the configuration entry of its destination; what the old table holds counts until a leader
/// has made entries of it.
/// </summary>
public sealed partial class ClusterState
{
    /// <summary>Whether intentions are configuration entries.</summary>
    public bool HasIntentionEntries(WatchSet? watches) =>
        SystemMetadata(SystemMetadataEntry.IntentionFormat, watches) == SystemMetadataEntry.IntentionsAreConfigEntries;

    /// <summary>All of them, the one that counts most first.</summary>
    public QueryResult<IReadOnlyList<Intention>> Intentions(WatchSet? watches) => HasIntentionEntries(watches)
        ? new(IndexOf(IndexNames.ConfigEntries), IntentionList.Sorted(IntentionEntries(watches).SelectMany(IntentionList.Of)))
        : OldIntentions(watches);

    /// <summary>Those of the old table.</summary>
    public QueryResult<IReadOnlyList<Intention>> OldIntentions(WatchSet? watches) =>
        new(IndexOf(IndexNames.Intentions), IntentionList.Sorted(Rows(LegacyIntentions.Table, [], watches)));

    /// <summary>Those that count when a service is called, or calls: its own and those for all.</summary>
    /// <param name="isSource">It calls.</param>
    public QueryResult<IReadOnlyList<Intention>> IntentionsFor(string service, bool isSource, WatchSet? watches)
    {
        if (!HasIntentionEntries(watches))
        {
            QueryResult<IReadOnlyList<Intention>> old = OldIntentions(watches);
            return old with { Value = [.. old.Value.Where(one => IsFor(isSource ? one.SourceName : one.DestinationName))] };
        }

        IEnumerable<Intention> found = isSource
            ? IntentionEntries(watches).SelectMany(IntentionList.Of).Where(intention => IsFor(intention.SourceName))
            : new HashSet<string> { service, ConfigEntryKinds.Wildcard }
                .Select(name => IntentionEntry(name, watches)).OfType<ServiceIntentionsConfigEntry>().SelectMany(IntentionList.Of);
        return new(IndexOf(IndexNames.ConfigEntries), IntentionList.Sorted(found));

        bool IsFor(string name) => name == ConfigEntryKinds.Wildcard || name == service;
    }

    /// <summary>The one between exactly these names, null when there is none.</summary>
    public QueryResult<Intention?> IntentionBetween(string source, string destination, WatchSet? watches)
    {
        if (!HasIntentionEntries(watches))
        {
            QueryResult<IReadOnlyList<Intention>> old = OldIntentions(watches);
            return new(old.Index, old.Value.FirstOrDefault(one => one.SourceName == source && one.DestinationName == destination));
        }

        Intention? found = IntentionEntry(destination, watches) is { } entry
            ? IntentionList.Of(entry).FirstOrDefault(intention => intention.SourceName == source) : null;
        return new(IndexOf(IndexNames.ConfigEntries), found);
    }

    /// <summary>The one with an id, null when there is none. Only those have one that were written in the old way.</summary>
    /// <param name="id">A UUID.</param>
    public QueryResult<Intention?> IntentionById(string id, WatchSet? watches)
    {
        byte[] key = RowKey.OfUuid(id);
        if (!HasIntentionEntries(watches)) return new(IndexOf(IndexNames.Intentions), Row(LegacyIntentions.Table, key, watches));
        Intention? found = Row(ConfigEntryWriter.ByIntentionId, key, watches) is { } entryKey
            && Row(ConfigEntryWriter.Table, entryKey, watches) is ServiceIntentionsConfigEntry entry
                ? IntentionList.Of(entry).FirstOrDefault(intention => intention.Id == id) : null;
        return new(IndexOf(IndexNames.ConfigEntries), found);
    }

    private ServiceIntentionsConfigEntry? IntentionEntry(string destination, WatchSet? watches) =>
        Row(ConfigEntryWriter.Table, ConfigEntryWriter.KeyOf(ConfigEntryKinds.ServiceIntentions, destination), watches)
            as ServiceIntentionsConfigEntry;

    private IEnumerable<ServiceIntentionsConfigEntry> IntentionEntries(WatchSet? watches) =>
        Rows(ConfigEntryWriter.Table, ConfigEntryWriter.KeyOf(ConfigEntryKinds.ServiceIntentions, ""), watches)
            .Cast<ServiceIntentionsConfigEntry>();
}
