using Consul.Fast.Gossip.Core;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Gossip.Node;

/// <summary>Records what the core reports, under the metric names of Serf and memberlist. Used only on the loop.</summary>
internal sealed class NodeMetrics(IMetrics metrics, TimeProvider time)
{
    /// <summary>A failed member that returns within this time is flapping.</summary>
    private static readonly TimeSpan s_flapTimeout = TimeSpan.FromSeconds(60);

    /// <summary>When each member that is now failed was declared so.</summary>
    private readonly Dictionary<string, long> _failedAt = [];
    private long? _roundStart;

    public void Record(GossipMetric metric, double value)
    {
        switch (metric)
        {
            case GossipMetric.GossipRound:
                _roundStart = time.GetTimestamp();
                break;
            case GossipMetric.ProbeTime:
                metrics.AddSample("memberlist.probeNode", value);
                break;
            case GossipMetric.CoordinateAdjustment:
                metrics.AddSample("serf.coordinate.adjustment-ms", value);
                break;
            default:
                metrics.IncrCounter(GetCounterName(metric), value);
                break;
        }
    }

    /// <summary>Ends the measurement of a gossip round, if the packets were those of one.</summary>
    public void OnPacketsSent()
    {
        if (_roundStart is { } start) metrics.AddSample("memberlist.gossip", time.GetElapsedTime(start).TotalMilliseconds);
        _roundStart = null;
    }

    public void OnMemberChanged(MemberChange change, string name)
    {
        if (change == MemberChange.Failed)
        {
            _failedAt[name] = time.GetTimestamp();
        }
        else if (change != MemberChange.Update && _failedAt.Remove(name, out long failedAt))
        {
            if (change == MemberChange.Join && time.GetElapsedTime(failedAt) < s_flapTimeout) metrics.IncrCounter("serf.member.flap");
        }
    }

    private static string GetCounterName(GossipMetric metric) => metric switch
    {
        GossipMetric.DegradedProbe => "memberlist.degraded.probe",
        GossipMetric.DegradedTimeout => "memberlist.degraded.timeout",
        GossipMetric.AliveApplied => "memberlist.msg.alive",
        GossipMetric.SuspectApplied => "memberlist.msg.suspect",
        GossipMetric.DeadApplied => "memberlist.msg.dead",
        GossipMetric.Query => "serf.queries",
        GossipMetric.QueryAck => "serf.query_acks",
        GossipMetric.QueryResponse => "serf.query_responses",
        GossipMetric.DuplicateQueryAck => "serf.query_duplicate_acks",
        GossipMetric.DuplicateQueryResponse => "serf.query_duplicate_responses",
        GossipMetric.CoordinateRejected => "serf.coordinate.rejected",
        GossipMetric.ZeroRoundTrip => "serf.coordinate.zero-rtt",
        _ => throw new ArgumentOutOfRangeException(nameof(metric), metric, "not a counter"),
    };
}
