using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>A question about intentions; which of its parts counts is the matter of each read.</summary>
[ConsulStruct]
public sealed class IntentionQueryRequest : QueryRequest
{
    [Field("IntentionID")]
    public string IntentionId { get; set; } = "";

    public IntentionQueryMatch? Match { get; set; }

    public IntentionQueryCheck? Check { get; set; }

    public IntentionQueryExact? Exact { get; set; }
}

/// <summary>Services whose intentions are asked for.</summary>
[ConsulStruct]
public sealed record IntentionQueryMatch(string Type, IReadOnlyList<IntentionMatchEntry>? Entries)
{
    public const string Source = "source";
    public const string Destination = "destination";

    public bool IsSource => Type == Source;
}

[ConsulStruct]
public sealed record IntentionMatchEntry(string Namespace, string Name);

/// <summary>Whether a service may call another.</summary>
[ConsulStruct]
public sealed record IntentionQueryCheck(
    [property: Field("SourceNS")] string SourceNamespace,
    string SourceName,
    [property: Field("DestinationNS")] string DestinationNamespace,
    string DestinationName,
    string SourceType);

/// <summary>The names of one intention.</summary>
[ConsulStruct]
public sealed record IntentionQueryExact(
    [property: Field("SourceNS")] string SourceNamespace,
    string SourceName,
    [property: Field("DestinationNS")] string DestinationNamespace,
    string DestinationName);

[ConsulStruct]
public sealed record IntentionQueryCheckResponse(bool Allowed);

/// <summary>All intentions.</summary>
[ConsulStruct]
public sealed class IntentionListRequest : QueryRequest
{
    /// <summary>Those of the old table, whatever counts.</summary>
    public bool Legacy { get; set; }
}

/// <param name="DataOrigin">Where they are kept: one of the constants; empty for a single one.</param>
[ConsulStruct(IsReply = true)]
public sealed record IndexedIntentions(string DataOrigin, IReadOnlyList<Intention>? Intentions)
{
    public const string FromEntries = "config";
    public const string FromTable = "legacy";
}

/// <param name="Matches">For each service asked for, in that order; null for none.</param>
[ConsulStruct(IsReply = true)]
public sealed record IndexedIntentionMatches(IReadOnlyList<IReadOnlyList<Intention>?>? Matches)
{
    /// <summary>Whether nothing has changed but the index of the table. Intentions change with the index of their entry.</summary>
    internal static bool Same(IndexedIntentionMatches left, IndexedIntentionMatches right)
    {
        if (left.Matches is not { } before || right.Matches is not { } after || before.Count != after.Count) return false;
        for (int i = 0; i < before.Count; i++)
        {
            if (!Marks(before[i]).SequenceEqual(Marks(after[i]))) return false;
        }

        return true;
    }

    private static IEnumerable<(string Source, string Destination, ulong Index)> Marks(IReadOnlyList<Intention>? intentions) =>
        (intentions ?? []).Select(static one => (one.SourceName, one.DestinationName, one.ModifyIndex));
}
