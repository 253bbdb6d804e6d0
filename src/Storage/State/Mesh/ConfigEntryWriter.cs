using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Writes and deletes config entries and updates the derived tables. A rejected write changes nothing.</summary>
internal static class ConfigEntryWriter
{
    /// <summary>Entries by kind and name. Snapshots store each in the form of a request, with only the entry set.</summary>
    public static readonly SavedTable<IConfigEntry> Table = new(
        new SnapshotRecord<ConfigEntryRequest>(
            CommandType.ConfigEntry, "config entries", ConfigEntryRequestCodec.Write, ConfigEntryRequestCodec.Read,
            static (edit, record) => Restore(edit, record.Entry)),
        ("config entry", "config entries"),
        static (writer, _, entry) => ConfigEntryRequestCodec.Write(writer, new ConfigEntryRequest { Entry = entry }),
        static (_, entry) => $"{entry.EntryKind}/{entry.Name}");

    /// <summary>Maps legacy intention IDs to the keys of the entries that contain them.</summary>
    public static readonly DerivedTable<byte[]> ByIntentionId = new();

    /// <summary>The intentions that name a JWT provider, with the keys of <see cref="Table"/>.</summary>
    public static readonly DerivedTable<IConfigEntry> JwtIntentions = new();

    public static IConfigEntry? Find(StateEdit edit, string kind, string name) => edit.Get(Table, GetKey(kind, name));

    /// <summary>Finds the entry that contains the intention with a legacy ID.</summary>
    public static ServiceIntentionsConfigEntry? FindByIntentionId(StateEdit edit, string id) =>
        edit.Get(ByIntentionId, RowKey.FromUuid(id)) is { } key ? edit.Get(Table, key) as ServiceIntentionsConfigEntry : null;

    /// <returns>The reason the write is rejected, or null.</returns>
    public static string? Set(StateEdit edit, ulong index, IConfigEntry entry)
    {
        IConfigEntry? stored = Find(edit, entry.EntryKind, entry.Name);
        if (entry is ServiceIntentionsConfigEntry intentions && stored is ServiceIntentionsConfigEntry known)
        {
            (ServiceIntentionsConfigEntry? updated, string? problem) = IntentionUpdate.Over(known, intentions);
            if (updated is null) return problem;
            entry = updated;
        }

        if (entry is IStatusEntry described) entry = described.WithStatus((stored as IStatusEntry)?.Status ?? new());
        entry = entry.WithIndexes(stored?.CreateIndex ?? index, index);
        string? error = Check(edit, entry.EntryKind, entry.Name, entry) ?? Insert(edit, index, entry);
        if (error is null) VirtualIps.ReplaceEntry(edit, index, stored, entry);
        return error;
    }

    /// <summary>Replaces only the status of a stored entry, so that a status update can never undo a client's write.</summary>
    public static void SetStatus(StateEdit edit, ulong index, IStatusEntry stored, ConfigEntryStatus status)
    {
        edit.Set(Table, GetKey(stored.EntryKind, stored.Name), stored.WithStatus(status).WithIndexes(stored.CreateIndex, index));
        edit.RaiseIndex(IndexNames.ConfigEntries, index);
    }

    /// <summary>Restores an entry from a snapshot, unmodified.</summary>
    /// <returns>The error, or null.</returns>
    public static string? Restore(StateEdit edit, IConfigEntry entry) => Insert(edit, entry.ModifyIndex, entry);

    /// <summary>Deletes an entry. A missing entry is not an error.</summary>
    /// <returns>The reason the entry cannot be deleted, or null.</returns>
    public static string? Delete(StateEdit edit, ulong index, string kind, string name)
    {
        if (Find(edit, kind, name) is not { } stored) return null;
        if (Check(edit, kind, name, proposed: null) is { } rejection) return rejection;
        GatewayServices.DeleteGateway(edit, index, kind, name);
        byte[] key = GetKey(kind, name);
        RemoveIds(edit, stored);
        edit.Remove(JwtIntentions, key);
        edit.Remove(Table, key);
        ChainIndex.ReplaceEntry(edit, stored, after: null);
        edit.SetIndex(IndexNames.ConfigEntries, index);
        VirtualIps.ReplaceEntry(edit, index, stored, after: null);
        return null;
    }

    private static string? Check(StateEdit edit, string kind, string name, IConfigEntry? proposed) => edit.Rules.Entries is { } consul
        ? consul.Check(new StoredConfigEntries(edit), kind, name, proposed)
        : ConfigEntryGraph.Check(new StoredConfigEntries(edit), kind, name, proposed);

    private static string? Insert(StateEdit edit, ulong index, IConfigEntry entry)
    {
        if (entry.Name.Length == 0) return "failed inserting config entry: object missing primary index";
        foreach (string id in IntentionIds(entry))
        {
            if (UuidText.Check(id) is { } malformed)
                return $"failed inserting config entry: failed to build index 'intention-legacy-id': {malformed}";
        }

        byte[] key = GetKey(entry.EntryKind, entry.Name);
        IConfigEntry? stored = edit.Get(Table, key);
        GatewayServices.SetGateway(edit, index, stored, entry);
        RemoveIds(edit, stored);
        foreach (string id in IntentionIds(entry)) edit.Set(ByIntentionId, RowKey.FromUuid(id), key);
        bool usesJwt = entry is ServiceIntentionsConfigEntry intentions && JwtReferences.GetProviders(intentions).Any();
        if (usesJwt) edit.Set(JwtIntentions, key, entry);
        else edit.Remove(JwtIntentions, key);
        edit.Set(Table, key, entry);
        ChainIndex.ReplaceEntry(edit, stored, entry);
        edit.RaiseIndex(IndexNames.ConfigEntries, index);
        return null;
    }

    private static void RemoveIds(StateEdit edit, IConfigEntry? stored)
    {
        foreach (string id in IntentionIds(stored)) edit.Remove(ByIntentionId, RowKey.FromUuid(id));
    }

    private static IEnumerable<string> IntentionIds(IConfigEntry? entry) => entry is ServiceIntentionsConfigEntry { Sources: { } sources }
        ? sources.Select(static source => source.LegacyId).Where(static id => id.Length > 0)
        : [];

    public static byte[] GetKey(string kind, string name)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddScope(kind);
        key.AddLower(name);
        return key.ToArray();
    }
}

/// <summary>The config entries as seen by the command being applied.</summary>
internal sealed class StoredConfigEntries(StateEdit edit) : IValidatedEntries
{
    public IConfigEntry? Find(string kind, string name) => ConfigEntryWriter.Find(edit, kind, name);

    public IReadOnlyList<IConfigEntry> GetByKind(string kind) => GetRows(ConfigEntryWriter.Table, RowKey.GetScope(kind));

    public IReadOnlyList<IConfigEntry> GetReferrers(string service) => GetRows(ChainIndex.Referrers, RowKey.GetScope(service));

    public IEnumerable<IConfigEntry> GetIntentionsToCheck(string service) => ChainIndex.FindIntentionsToCheck(this, service);

    public IReadOnlyList<IConfigEntry> GetJwtIntentions() => GetRows(ConfigEntryWriter.JwtIntentions, []);

    public List<IConfigEntry> GetRows(GenericTable<IConfigEntry> table, ReadOnlySpan<byte> prefix)
    {
        var entries = new List<IConfigEntry>();
        foreach (ByteMapEntry<IConfigEntry> entry in edit.Rows(table).WithPrefix(prefix)) entries.Add(entry.Value);
        return entries;
    }
}
