using Consul.Fast.Gossip.Core.Members;

namespace Consul.Fast.Gossip.Core.Serf;

/// <summary>Determines how the responses to a local query are handled.</summary>
internal enum QueryPurpose : byte
{
    /// <summary>Responses are delivered to the application.</summary>
    Application,
    Keys,
    Conflict,
}

/// <summary>An in-flight query sent by this node.</summary>
internal sealed class RunningQuery(QueryId id, QueryPurpose purpose, TimeSpan deadline)
{
    private readonly HashSet<ulong> _acks = [];
    private readonly HashSet<ulong> _responders = [];

    public QueryId Id => id;

    public QueryPurpose Purpose => purpose;

    public TimeSpan Deadline => deadline;

    /// <summary>For a key operation, the responses aggregated so far.</summary>
    public KeyCollection? Keys { get; init; }

    /// <summary>For a key operation, when to send the encoded query to the members that have not responded. Null afterwards.</summary>
    public (TimeSpan At, byte[] Message)? Resend { get; set; }

    /// <summary>For a key operation, the caller's token.</summary>
    public long Token { get; init; }

    /// <summary>
    /// For a name conflict, the number of responses. <c>ConflictMatches</c> counts those that attribute the name to this node.
    /// </summary>
    public int ConflictResponses { get; set; }

    public int ConflictMatches { get; set; }

    public int Timer { get; set; } = TimerHeap.None;

    /// <summary>Records a node's ack. Returns false for a duplicate.</summary>
    public bool TryAck(ReadOnlySpan<byte> from) => _acks.Add(NodeIdentity.ComputeHash(from));

    /// <summary>Records a node's response. Returns false for a duplicate.</summary>
    public bool TryAddResponder(ReadOnlySpan<byte> from) => _responders.Add(NodeIdentity.ComputeHash(from));

    public bool HasResponded(NodeIdentity node) => _responders.Contains(node.Hash);
}

/// <summary>The pool's aggregated responses to a key operation.</summary>
internal sealed class KeyCollection
{
    /// <summary>The number of members queried.</summary>
    public int Nodes { get; init; }

    public int ResponseCount { get; set; }

    public int Errors { get; set; }

    /// <summary>Messages and errors, by node name.</summary>
    public SortedDictionary<string, string> Messages { get; } = new(StringComparer.Ordinal);

    /// <summary>Maps each base64 key to the number of nodes that have it installed.</summary>
    public SortedDictionary<string, int> Keys { get; } = new(StringComparer.Ordinal);

    /// <summary>Maps each base64 key to the number of nodes that use it as their primary key.</summary>
    public SortedDictionary<string, int> PrimaryKeys { get; } = new(StringComparer.Ordinal);
}

/// <summary>A query: its name, payload and filters.</summary>
/// <param name="Filters">The encoded filters; see <see cref="Messages.IGossipCodec"/>.</param>
/// <param name="Timeout">The timeout, or zero for the default from <see cref="Formulas.QueryTimeout"/>.</param>
internal readonly record struct SerfQueryRequest(
    ReadOnlyMemory<byte> Name,
    ReadOnlyMemory<byte> Payload,
    ReadOnlyMemory<ReadOnlyMemory<byte>> Filters,
    bool WantsAck,
    byte RelayFactor,
    TimeSpan Timeout);
