using Consul.Fast.Consensus.Core;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Consensus.Node;

/// <summary>The metrics of a Raft node, under Consul's metric names. Thread safe.</summary>
internal sealed class RaftMetrics(IMetrics metrics)
{
    private readonly IMetricSeries _lastContact = metrics.Series(MetricKind.Sample, "raft.leader.lastContact");

    /// <summary>Commands proposed on this server.</summary>
    public IMetricSeries Apply { get; } = metrics.Series(MetricKind.Counter, "raft.apply");

    /// <summary>Barriers proposed on this server.</summary>
    public IMetricSeries Barrier { get; } = metrics.Series(MetricKind.Counter, "raft.barrier");

    /// <summary>Leadership verifications.</summary>
    public IMetricSeries VerifyLeader { get; } = metrics.Series(MetricKind.Counter, "raft.verify_leader");

    /// <summary>Time from appending an entry on the leader to its commit.</summary>
    public IMetricSeries CommitTime { get; } = metrics.Series(MetricKind.Sample, "raft.commitTime");

    /// <summary>Number of entries committed together.</summary>
    public IMetricSeries CommitNumLogs { get; } = metrics.Series(MetricKind.Gauge, "raft.commitNumLogs");

    /// <summary>Time to write and fsync a batch, in any role.</summary>
    public IMetricSeries LogSync { get; } = metrics.Series(MetricKind.Sample, "raft.log.sync");

    /// <summary>Time for the leader to write and fsync a batch.</summary>
    public IMetricSeries DispatchLog { get; } = metrics.Series(MetricKind.Sample, "raft.leader.dispatchLog");

    /// <summary>Number of entries in a batch written by the leader.</summary>
    public IMetricSeries DispatchNumLogs { get; } = metrics.Series(MetricKind.Gauge, "raft.leader.dispatchNumLogs");

    /// <summary>Time to apply one command to the state machine, averaged over its batch.</summary>
    public IMetricSeries FsmApply { get; } = metrics.Series(MetricKind.Sample, "raft.fsm.apply");

    /// <summary>Total time to take a snapshot.</summary>
    public IMetricSeries TakeSnapshot { get; } = metrics.Series(MetricKind.Sample, "raft.snapshot.takeSnapshot");

    /// <summary>Time to write a snapshot to disk, which is also the time to persist the FSM state.</summary>
    public IMetricSeries PersistSnapshot { get; } = new PairedSeries(
        metrics.Series(MetricKind.Sample, "raft.snapshot.persist"), metrics.Series(MetricKind.Sample, "fsm.persist"));

    /// <summary>Time to install a leader's snapshot, from the request to the restored state.</summary>
    public IMetricSeries InstallSnapshot { get; } = metrics.Series(MetricKind.Sample, "raft.rpc.installSnapshot");

    /// <summary>Number of heartbeat timeouts.</summary>
    public IMetricSeries HeartbeatTimeout { get; } = metrics.Series(MetricKind.Counter, "raft.transition.heartbeat_timeout");

    /// <summary>Counts a transition to a role.</summary>
    public void EnterRole(RaftRole role)
    {
        switch (role)
        {
            case RaftRole.Leader:
                metrics.IncrCounter("raft.state.leader");
                break;
            case RaftRole.Candidate:
                metrics.IncrCounter("raft.state.candidate");
                break;
            case RaftRole.Follower:
                metrics.IncrCounter("raft.state.follower");
                break;
        }
    }

    /// <summary>Samples the time since the leader's last contact with each voter.</summary>
    /// <param name="now">The current time on the core's clock.</param>
    public void SampleContacts(RaftCore core, TimeSpan now)
    {
        for (int i = 0; i < core.Peers.Count; i++)
        {
            if (core.Peers[i].IsVoter) _lastContact.Record((now - core.Peers[i].LastContact).TotalMilliseconds);
        }
    }

    /// <summary>Records one measurement under two metric names.</summary>
    private sealed class PairedSeries(IMetricSeries first, IMetricSeries second) : IMetricSeries
    {
        public void Record(double value)
        {
            first.Record(value);
            second.Record(value);
        }
    }
}
