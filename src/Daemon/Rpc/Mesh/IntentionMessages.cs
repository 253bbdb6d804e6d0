using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>An intention query. Each RPC method uses a different field.</summary>
[ConsulStruct]
public sealed class IntentionQueryRequest : QueryRequest
{
    [Field("IntentionID")]
    public string IntentionId { get; set; } = "";

    public IntentionQueryMatch? Match { get; set; }

    public IntentionQueryCheck? Check { get; set; }

    public IntentionQueryExact? Exact { get; set; }

    /// <summary>
    /// The caller knows JWT requirements and all header matches. For other callers, <c>Intention.Match</c> turns an intention that uses
    /// them into a deny.
    /// </summary>
    [Field(OmitEmptyInMsgPack = true)]
    public bool KnowsNewerConditions { get; set; }

    /// <summary>
    /// The caller distinguishes a cluster peer's services from local ones. For other callers, <c>Intention.Match</c> omits such sources.
    /// </summary>
    [Field(OmitEmptyInMsgPack = true)]
    public bool KnowsPeers { get; set; }
}

/// <summary>The services whose intentions are requested.</summary>
[ConsulStruct]
public sealed record IntentionQueryMatch(string Type, IReadOnlyList<IntentionMatchEntry>? Entries)
{
    public const string Source = "source";
    public const string Destination = "destination";

    /// <summary>Sent by agents of Consul 1.16 and later, which enforce JWT requirements themselves. Only its presence matters.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public bool? WithSamenessGroups { get; init; }

    public bool IsSource => Type == Source;
}

[ConsulStruct]
public sealed record IntentionMatchEntry(string Namespace, string Name);

/// <summary>Checks whether one service may connect to another.</summary>
[ConsulStruct]
public sealed record IntentionQueryCheck(
    [property: Field("SourceNS")] string SourceNamespace,
    string SourceName,
    [property: Field("DestinationNS")] string DestinationNamespace,
    string DestinationName,
    string SourceType);

/// <summary>Identifies one intention by source and destination.</summary>
[ConsulStruct]
public sealed record IntentionQueryExact(
    [property: Field("SourceNS")] string SourceNamespace,
    string SourceName,
    [property: Field("DestinationNS")] string DestinationNamespace,
    string DestinationName)
{
    [Field(Level = 1, Feature = "intentions of cluster peers")]
    public string SourcePeer { get; init; } = "";
}

[ConsulStruct]
public sealed record IntentionQueryCheckResponse(bool Allowed);

/// <summary>Lists all intentions.</summary>
[ConsulStruct]
public sealed class IntentionListRequest : QueryRequest
{
    /// <summary>Whether to list the legacy intentions table, even if intentions are stored as config entries.</summary>
    public bool Legacy { get; set; }
}

/// <param name="DataOrigin">Where the intentions are stored: one of the constants below, or empty when a single intention is read.</param>
[ConsulStruct(IsReply = true)]
public sealed record IndexedIntentions(string DataOrigin, IReadOnlyList<Intention>? Intentions)
{
    public const string FromEntries = "config";
    public const string FromTable = "legacy";
}

/// <param name="Matches">The matches for each requested service, in request order; null for no matches.</param>
[ConsulStruct(IsReply = true)]
public sealed record IndexedIntentionMatches(IReadOnlyList<IReadOnlyList<Intention>?>? Matches)
{
    /// <summary>
    /// Whether the datacenter has the trust bundle of any cluster peer. Only set for a request with <c>KnowsPeers</c>. It saves each
    /// sidecar a blocking query in clusters without peerings, and an unknown RPC with older servers.
    /// </summary>
    [Field(OmitEmptyInMsgPack = true)]
    public bool HasPeers { get; init; }

    /// <summary>
    /// Returns whether two results are equal apart from the table index. An intention changes only with its config entry's index.
    /// </summary>
    internal static bool Same(IndexedIntentionMatches left, IndexedIntentionMatches right)
    {
        if (left.Matches is not { } before || right.Matches is not { } after || before.Count != after.Count) return false;
        if (left.HasPeers != right.HasPeers) return false;
        for (int i = 0; i < before.Count; i++)
        {
            if (!Marks(before[i]).SequenceEqual(Marks(after[i]))) return false;
        }

        return true;
    }

    private static IEnumerable<(string Source, string Destination, ulong Index)> Marks(IReadOnlyList<Intention>? intentions) =>
        (intentions ?? []).Select(static one => (one.SourceName, one.DestinationName, one.ModifyIndex));
}
