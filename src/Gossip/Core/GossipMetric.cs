namespace Consul.Fast.Gossip.Core;

/// <summary>What the core reports for telemetry. These are counts, unless a member names its value.</summary>
internal enum GossipMetric : byte
{
    /// <summary>The milliseconds from a probe's first ping to its result.</summary>
    ProbeTime,

    /// <summary>A probe has a longer deadline, because this node's health score is above 0.</summary>
    DegradedProbe,

    /// <summary>A suspicion has timed out with fewer confirmations than expected.</summary>
    DegradedTimeout,

    /// <summary>A gossip round begins. The driver measures it, because it sends the packets.</summary>
    GossipRound,
    AliveApplied,
    SuspectApplied,
    DeadApplied,
    Query,
    QueryAck,
    QueryResponse,
    DuplicateQueryAck,
    DuplicateQueryResponse,

    /// <summary>The milliseconds of distance between this node's coordinates before and after an update.</summary>
    CoordinateAdjustment,
    CoordinateRejected,
    ZeroRoundTrip,
}
