using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Storage.State;

/// <summary>Applies config entry commands.</summary>
internal static class ConfigEntryCommands
{
    public static readonly RaftCommand<ConfigEntryRequest> Command = new(
        CommandType.ConfigEntry, ConfigEntryRequestCodec.Write, ConfigEntryRequestCodec.Read, Apply)
    {
        Metrics =
        [
            .. from kind in ConfigEntryKinds.All
               from op in new[] { ConfigEntryRequest.Upsert, ConfigEntryRequest.Delete }
               select new ApplyMetric($"fsm.config_entry.{kind}", op, FormatOperation(kind, op)),
        ],
        IsReplicated = static request => request.Op is ConfigEntryRequest.Upsert or ConfigEntryRequest.UpsertCas
            && !ConfigEntryKinds.GetDeclaration(request.Entry.EntryKind).IsDerived,
    };

    private static object? Apply(StateEdit edit, ulong index, ConfigEntryRequest request)
    {
        IConfigEntry entry = request.Entry;
        edit.Operation = FormatOperation(entry.EntryKind, request.Op);
        IConfigEntry? stored = ConfigEntryWriter.Find(edit, entry.EntryKind, entry.Name);
        bool isCurrent = entry.ModifyIndex == (stored?.ModifyIndex ?? 0);
        switch (request.Op)
        {
            case ConfigEntryRequest.UpsertCas or ConfigEntryRequest.UpsertWithStatusCas when !isCurrent:
            case ConfigEntryRequest.DeleteCas when entry.ModifyIndex != stored?.ModifyIndex:
                return ApplyResults.From(false);
            case ConfigEntryRequest.UpsertWithStatusCas when (stored, entry) is (IStatusEntry current, IStatusEntry updated):
                ConfigEntryWriter.SetStatus(edit, index, current, updated.Status);
                return ApplyResults.From(true);
            case ConfigEntryRequest.Upsert or ConfigEntryRequest.UpsertCas or ConfigEntryRequest.UpsertWithStatusCas:
                return ConfigEntryWriter.Set(edit, index, entry) is { } rejection ? new ApplyError(rejection) : ApplyResults.From(true);
            case ConfigEntryRequest.Delete:
                return ConfigEntryWriter.Delete(edit, index, entry.EntryKind, entry.Name) is { } problem ? new ApplyError(problem) : null;
            case ConfigEntryRequest.DeleteCas:
                return ConfigEntryWriter.Delete(edit, index, entry.EntryKind, entry.Name) is { } error
                    ? new ApplyError(error) : ApplyResults.From(true);
            default:
                return new ApplyError($"invalid config entry operation type: {request.Op}");
        }
    }

    /// <summary>Returns the key of a command's metric. A conditional write shares the metric of the unconditional one.</summary>
    private static string FormatOperation(string kind, string op) => kind + " " + op switch
    {
        ConfigEntryRequest.UpsertCas or ConfigEntryRequest.UpsertWithStatusCas => ConfigEntryRequest.Upsert,
        ConfigEntryRequest.DeleteCas => ConfigEntryRequest.Delete,
        _ => op,
    };
}
