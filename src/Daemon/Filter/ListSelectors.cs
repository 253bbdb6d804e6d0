using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Filter;

/// <summary>Handwritten filter selectors for lists whose rows have no generated selectors.</summary>
internal static class ListSelectors
{
    private static readonly MapSelectable<string> s_pairs = new(StringSelectable.Instance);

    public static readonly Selectable<Member> Member = new RecordSelectable<Member>()
        .Text("Name", static member => member.Name)
        .Text("Addr", static member => member.Address.ToString())
        .Number("Port", static member => member.Port)
        .Number("Status", static member => (int)member.Status)
        .Field("Tags", static member => SortedMap<string>.Create(member.Tags), s_pairs);

    /// <summary>Returns the selectors common to all config entry kinds, plus the string fields for <c>service-defaults</c>.</summary>
    public static Selectable<IConfigEntry> ConfigEntry(string kind)
    {
        RecordSelectable<IConfigEntry> common = new RecordSelectable<IConfigEntry>()
            .Text("Kind", static entry => entry.EntryKind)
            .Text("Name", static entry => entry.Name)
            .Field("Meta", static entry => entry.Meta, s_pairs);
        return kind != ConfigEntryKinds.ServiceDefaults ? common : common
            .Text("Protocol", static entry => ((ServiceConfigEntry)entry).Protocol)
            .Text("Mode", static entry => ((ServiceConfigEntry)entry).Mode)
            .Text("ExternalSNI", static entry => ((ServiceConfigEntry)entry).ExternalSni);
    }
}
