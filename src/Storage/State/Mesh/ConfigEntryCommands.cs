using Consul.Fast.Consensus;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Storage.State;

/// <summary>Applies config entry commands.</summary>
internal static class ConfigEntryCommands
{
    public static bool TryApply(StateEdit edit, ulong index, ReadOnlySpan<byte> body, out object? result)
    {
        result = null;
        var reader = new MsgPackReader(body);
        if (ConfigEntryRequestCodec.Read(ref reader) is not { } request) return false;
        edit.Operation = request.Op switch
        {
            ConfigEntryRequest.UpsertCas => ConfigEntryRequest.Upsert,
            ConfigEntryRequest.DeleteCas => ConfigEntryRequest.Delete,
            _ => request.Op,
        };
        edit.EntryKind = request.Entry.EntryKind;
        result = Apply(edit, index, request);
        return true;
    }

    private static object? Apply(StateEdit edit, ulong index, ConfigEntryRequest request)
    {
        IConfigEntry entry = request.Entry;
        IConfigEntry? stored = ConfigEntryWriter.Find(edit, entry.EntryKind, entry.Name);
        switch (request.Op)
        {
            case ConfigEntryRequest.UpsertCas when entry.ModifyIndex != (stored?.ModifyIndex ?? 0):
            case ConfigEntryRequest.DeleteCas when entry.ModifyIndex != stored?.ModifyIndex:
                return ApplyResults.Of(false);
            case ConfigEntryRequest.Upsert or ConfigEntryRequest.UpsertCas:
                return ConfigEntryWriter.Set(edit, index, entry) is { } refusal ? new ApplyError(refusal) : ApplyResults.Of(true);
            case ConfigEntryRequest.Delete:
                return ConfigEntryWriter.Delete(edit, index, entry.EntryKind, entry.Name) is { } fault ? new ApplyError(fault) : null;
            case ConfigEntryRequest.DeleteCas:
                return ConfigEntryWriter.Delete(edit, index, entry.EntryKind, entry.Name) is { } error
                    ? new ApplyError(error) : ApplyResults.Of(true);
            default:
                return new ApplyError($"invalid config entry operation type: {request.Op}");
        }
    }
}
