using Consul.Fast.Consensus;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Applies intention commands. Once a leader has migrated the legacy intentions, each command changes one source in its destination's
/// config entry.
/// </summary>
internal static class IntentionCommands
{
    private const string Disabled = "Legacy intention modifications are disabled after the config entry migration.";
    private const string NotMigrated =
        "state: IntentionMutation() is not allowed when intentions are not stored in config entries";

    public static readonly RaftCommand<IntentionRequest> Command = new(
        CommandType.Intention, IntentionRequestCodec.Write, IntentionRequestCodec.Read, Apply)
    {
        Metrics = ApplyMetric.PerOperation(
            "fsm.intention", IntentionRequest.Create, IntentionRequest.Update, IntentionRequest.Delete, IntentionRequest.DeleteAll,
            IntentionRequest.Upsert),
        IsReplicated = static _ => true,
    };

    private static object? Apply(StateEdit edit, ulong index, IntentionRequest request)
    {
        edit.Operation = request.Op;
        bool needsValue = request.Op is IntentionRequest.Create or IntentionRequest.Update or IntentionRequest.Upsert;
        string? error;
        if (request.Mutation is not { } mutation)
        {
            bool needsIntention = request.Op is IntentionRequest.Create or IntentionRequest.Update or IntentionRequest.Delete;
            if (request.Intention is null && needsIntention) return RaftCommand.Malformed;
            error = Change(edit, index, request);
        }
        else if (!IsMigrated(edit))
        {
            error = NotMigrated;
        }
        else
        {
            if (mutation.Value is null && needsValue) return RaftCommand.Malformed;
            error = Mutate(edit, index, request.Op, mutation);
        }

        return error is null ? null : new ApplyError(error);
    }

    private static string? Change(StateEdit edit, ulong index, IntentionRequest request)
    {
        switch (request.Op)
        {
            case IntentionRequest.Create or IntentionRequest.Update or IntentionRequest.Delete when IsMigrated(edit):
                return Disabled;
            case IntentionRequest.Create or IntentionRequest.Update:
                return LegacyIntentions.Apply(edit, index, request);
            case IntentionRequest.Delete:
                return LegacyIntentions.Apply(edit, index, request) is { } error ? $"failed intention delete: {error}" : null;
            case IntentionRequest.DeleteAll:
                LegacyIntentions.Clear(edit, index);
                // Secondary datacenters use this index to tell that they have replicated all migrated intentions.
                edit.SetIndex(IndexNames.ConfigEntries, index);
                SystemMetadataCommands.Set(edit, index, new SystemMetadataEntry(
                    SystemMetadataEntry.IntentionFormat, SystemMetadataEntry.IntentionsAreConfigEntries));
                return null;
            default:
                return $"Invalid Intention operation '{request.Op}'";
        }
    }

    private static string? Mutate(StateEdit edit, ulong index, string op, IntentionMutation mutation) => op switch
    {
        IntentionRequest.Create => Create(edit, index, mutation),
        IntentionRequest.Update => ChangeById(edit, index, mutation, "modify"),
        IntentionRequest.Delete when mutation.Id.Length > 0 => ChangeById(edit, index, mutation with { Value = null }, "delete"),
        IntentionRequest.Delete => DeleteByName(edit, index, mutation),
        IntentionRequest.Upsert => Upsert(edit, index, mutation),
        _ => $"Invalid Intention mutation operation '{op}'",
    };

    /// <summary>Adds an intention with a legacy ID.</summary>
    private static string? Create(StateEdit edit, ulong index, IntentionMutation mutation)
    {
        ServiceIntentionsConfigEntry? stored = Find(edit, mutation.Destination.Name);
        if (stored is not null && ValidateWriteById(stored) is { } rejection) return rejection;
        return Store(edit, index, With(stored, mutation.Destination.Name, [.. stored?.Sources ?? [], mutation.Value!]), isLegacy: true);
    }

    /// <summary>Replaces or removes an intention by its legacy ID.</summary>
    private static string? ChangeById(StateEdit edit, ulong index, IntentionMutation mutation, string verb)
    {
        if (UuidText.Check(mutation.Id) is { } malformed)
            return $"Intention lookup failed: failed config entry lookup: index error: {malformed}";
        ServiceIntentionsConfigEntry? stored = ConfigEntryWriter.FindByIntentionId(edit, mutation.Id);
        if (stored?.Sources?.FirstOrDefault(source => source.LegacyId == mutation.Id) is not { } old)
            return $"Cannot {verb} non-existent intention: '{mutation.Id}'";
        return ValidateWriteById(stored) ?? Replace(edit, index, stored, old, mutation.Value, isLegacy: true);
    }

    private static string? DeleteByName(StateEdit edit, ulong index, IntentionMutation mutation)
    {
        ServiceIntentionsConfigEntry? stored = Find(edit, mutation.Destination.Name);
        return GetSource(edit, stored, mutation) is { } old ? Replace(edit, index, stored!, old, null, isLegacy: false) : null;
    }

    private static string? Upsert(StateEdit edit, ulong index, IntentionMutation mutation)
    {
        ServiceIntentionsConfigEntry? stored = Find(edit, mutation.Destination.Name);
        if (GetSource(edit, stored, mutation) is { } old) return Replace(edit, index, stored!, old, mutation.Value, isLegacy: false);
        return Store(edit, index, With(stored, mutation.Destination.Name, [.. stored?.Sources ?? [], mutation.Value!]), isLegacy: false);
    }

    private static SourceIntention? GetSource(StateEdit edit, ServiceIntentionsConfigEntry? entry, IntentionMutation mutation) =>
        entry?.Sources?.FirstOrDefault(
            source => source.Name == mutation.Source.Name && (source.Peer.Length == 0 || edit.Rules.MatchesSourcesOfPeers));

    /// <param name="replacement">Null to remove the source. Removing the last source deletes the entry.</param>
    private static string? Replace(
        StateEdit edit, ulong index, ServiceIntentionsConfigEntry entry, SourceIntention old, SourceIntention? replacement, bool isLegacy)
    {
        SourceIntention[] sources =
        [
            .. from source in entry.Sources!
               let retained = ReferenceEquals(source, old) ? replacement : source
               where retained is not null
               select retained,
        ];
        return sources.Length == 0
            ? ConfigEntryWriter.Delete(edit, index, ConfigEntryKinds.ServiceIntentions, entry.Name)
            : Store(edit, index, entry with { Sources = sources }, isLegacy);
    }

    private static string? Store(StateEdit edit, ulong index, ServiceIntentionsConfigEntry entry, bool isLegacy)
    {
        entry = IntentionRules.Normalize(entry, isLegacy);
        return IntentionRules.Check(entry, isLegacy) ?? ConfigEntryWriter.Set(edit, index, entry);
    }

    private static ServiceIntentionsConfigEntry With(ServiceIntentionsConfigEntry? stored, string destination, SourceIntention[] sources) =>
        (stored ?? new ServiceIntentionsConfigEntry { Name = destination }) with { Sources = sources };

    /// <summary>Rejects writes by ID to an entry that has intentions written by name.</summary>
    private static string? ValidateWriteById(ServiceIntentionsConfigEntry stored) =>
        (stored.Sources ?? []).Any(static source => source.LegacyId.Length == 0)
            ? $"cannot use legacy intention API to edit intentions with a destination of {GoText.Quote(stored.Name)} "
                + "after editing them via a service-intentions config entry"
            : null;

    private static ServiceIntentionsConfigEntry? Find(StateEdit edit, string destination) =>
        ConfigEntryWriter.Find(edit, ConfigEntryKinds.ServiceIntentions, destination) as ServiceIntentionsConfigEntry;

    private static bool IsMigrated(StateEdit edit) => SystemMetadataCommands.GetValue(edit, SystemMetadataEntry.IntentionFormat)
        == SystemMetadataEntry.IntentionsAreConfigEntries;
}
