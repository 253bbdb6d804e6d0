using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>The legacy intentions table, from before intentions became config entries.</summary>
internal static class LegacyIntentions
{
    /// <summary>Intentions by ID.</summary>
    public static readonly SavedTable<Intention> Table = new(
        CommandType.Intention, ("intention", "intentions"), IntentionCodec.Write, IntentionCodec.Read, Restore, static (_, row) => row.Id);

    /// <returns>The reason the request is rejected, or null.</returns>
    public static string? Apply(StateEdit edit, ulong index, IntentionRequest request) => request switch
    {
        { Op: IntentionRequest.Create or IntentionRequest.Update, Intention: { } intention } => Set(edit, index, intention),
        { Op: IntentionRequest.Delete, Intention: { } intention } => Delete(edit, index, intention.Id),
        _ => $"unknown Intention op {GoText.Quote(request.Op)}",
    };

    public static void Restore(StateEdit edit, Intention intention)
    {
        edit.Set(Table, RowKey.FromUuid(intention.Id), intention);
        edit.RaiseIndex(IndexNames.Intentions, intention.ModifyIndex);
    }

    public static void Clear(StateEdit edit, ulong index)
    {
        edit.RemoveRange(Table, []);
        edit.SetIndex(IndexNames.Intentions, index);
    }

    private static string? Set(StateEdit edit, ulong index, Intention intention)
    {
        if (intention.Id.Length == 0) return "Missing Intention ID";
        if (UuidText.Check(intention.Id) is { } malformed) return $"failed intention lookup: index error: {malformed}";
        byte[] key = RowKey.FromUuid(intention.Id);
        Intention? stored = edit.Get(Table, key);
        intention = intention with
        {
            Precedence = Precedence(intention),
            Meta = intention.Meta ?? SortedMap<string>.Empty,
            CreatedAt = stored?.CreatedAt ?? intention.CreatedAt,
            CreateIndex = stored?.CreateIndex ?? index,
            ModifyIndex = index,
        };
        if (FindSame(edit, intention) is { } duplicate && duplicate.Id != intention.Id) return $"duplicate intention found: {duplicate}";
        edit.Set(Table, key, intention);
        edit.SetIndex(IndexNames.Intentions, index);
        return null;
    }

    private static string? Delete(StateEdit edit, ulong index, string id)
    {
        if (UuidText.Check(id) is { } malformed) return $"failed intention lookup: index error: {malformed}";
        if (edit.Remove(Table, RowKey.FromUuid(id))) edit.SetIndex(IndexNames.Intentions, index);
        return null;
    }

    /// <summary>Finds an intention with the same source and destination. Returns null if any name is empty.</summary>
    private static Intention? FindSame(StateEdit edit, Intention intention)
    {
        string[] names = GetNames(intention);
        if (names.Contains("")) return null;
        foreach (ByteMapEntry<Intention> other in edit.Rows(Table).WithPrefix([]))
        {
            if (GetNames(other.Value).SequenceEqual(names, StringComparer.OrdinalIgnoreCase)) return other.Value;
        }

        return null;
    }

    private static string[] GetNames(Intention intention) =>
        [intention.SourceNamespace, intention.SourceName, intention.DestinationNamespace, intention.DestinationName];

    /// <summary>Computes the precedence of a legacy intention, which may have wildcard namespaces.</summary>
    private static int Precedence(Intention intention)
    {
        bool isForAll = intention.DestinationNamespace == ConfigEntryKinds.Wildcard;
        int most = isForAll ? 3 : IntentionRules.Precedence("", intention.DestinationName);
        int less = intention.SourceNamespace == ConfigEntryKinds.Wildcard ? 2 : intention.SourceName == ConfigEntryKinds.Wildcard ? 1 : 0;
        return most - less;
    }
}
