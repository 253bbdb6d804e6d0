using Consul.Fast.Consensus.Core;
using Consul.Fast.Net.Metrics;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Consensus.Transport;

/// <summary>Logs and metrics for the traffic with one peer, using Consul's messages and metric names. Thread safe.</summary>
internal sealed class PeerReports(string peerId, ILogger logger, IMetrics metrics, TimeProvider time)
{
    private readonly IMetricSeries _appendTime = Series(metrics, MetricKind.Sample, "raft.replication.appendEntries.rpc", peerId);
    private readonly IMetricSeries _appendLogs = Series(metrics, MetricKind.Counter, "raft.replication.appendEntries.logs", peerId);
    private readonly IMetricSeries _heartbeatTime = Series(metrics, MetricKind.Sample, "raft.replication.heartbeat", peerId);
    private readonly IMetricSeries _installTime = Series(metrics, MetricKind.Sample, "raft.replication.installSnapshot", peerId);

    /// <summary>Address of the peer, for the log.</summary>
    public string Address { get; set; } = "";

    public void AppendSent(int entries)
    {
        if (entries > 0) _appendLogs.Record(entries);
    }

    public void RecordAppendReply(long sent) => _appendTime.Record(time.GetElapsedTime(sent).TotalMilliseconds);

    public void AppendFailed(string error) => Log.AppendFailed(logger, Peer, error);

    /// <param name="begun">The start time, from <see cref="TimeProvider.GetTimestamp"/>.</param>
    public void RecordReply(RaftRequest request, long begun)
    {
        double milliseconds = time.GetElapsedTime(begun).TotalMilliseconds;
        if (request is AppendRequest) _heartbeatTime.Record(milliseconds);
        else if (request is InstallSnapshotRequest) _installTime.Record(milliseconds);
    }

    public void Failed(RaftRequest request, string error)
    {
        switch (request)
        {
            case AppendRequest:
                Log.HeartbeatFailed(logger, Peer, error);
                break;
            case InstallSnapshotRequest snapshot:
                Log.SendSnapshotFailed(logger, Peer, snapshot.LastLogIndex, error);
                break;
            case TimeoutNowRequest:
                Log.TimeoutNowFailed(logger, Peer, error);
                break;
            default:
                Log.VoteFailed(logger, Peer, error);
                break;
        }
    }

    public void ReportException(Exception exception) => Log.TransportFailed(logger, Peer, exception);

    private string Peer => $"{{{peerId} {Address}}}";

    private static IMetricSeries Series(IMetrics metrics, MetricKind kind, string name, string peerId) =>
        metrics.Series(kind, name, new MetricLabel("peer_id", peerId));
}
