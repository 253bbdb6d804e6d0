using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Counts and rate limits the RPCs that this agent originates, on both clients and servers. Forwarded RPCs are not included. Thread safe.
/// </summary>
internal sealed class RpcLimiter(RateLimiter limiter, IMetrics metrics)
{
    private const string FailedName = "client.rpc.failed";

    private readonly IMetricSeries _made = metrics.Series(MetricKind.Counter, "client.rpc");
    private readonly IMetricSeries _exceeded = metrics.Series(MetricKind.Counter, "client.rpc.exceeded");

    /// <summary>
    /// Returns whether an RPC may start; if not, it fails with <see cref="RpcErrors.RateLimited"/>. Every attempt is counted.
    /// </summary>
    public bool TryStart()
    {
        _made.Record(1);
        if (limiter.TryTake()) return true;
        _exceeded.Record(1);
        return false;
    }

    /// <summary>Records that a server did not reply to an RPC, or replied with an error.</summary>
    public void NoteFailed(RpcServerAddress server) =>
        metrics.Series(MetricKind.Counter, FailedName, new MetricLabel("server", server.Node)).Record(1);

    /// <summary>Records that a slow read was also sent to another server.</summary>
    public void NoteHedged() => metrics.IncrCounter("client.rpc.hedged");

    /// <summary>Sets new limits.</summary>
    public void Reload(double ratePerSecond, int burst) => limiter.Reload(ratePerSecond, burst);
}
