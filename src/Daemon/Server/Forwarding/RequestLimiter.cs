using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Enforces <c>limits.request_limits</c> on every request that a server receives, from its own agent or over the network. While the limits
/// are disabled, a request costs one field read. Thread safe.
/// </summary>
internal sealed class RequestLimiter(Func<bool> isLeader, IMetrics metrics, TimeProvider time)
{
    /// <summary>Each bucket holds the tokens of this many seconds.</summary>
    private const int BurstSeconds = 10;

    private volatile Buckets? _buckets;

    public bool IsEnabled => _buckets is not null;

    /// <summary>Sets the limits; null disables them. Unchanged limits keep their buckets, so that a reload grants no extra burst.</summary>
    public void Reload(RequestLimits? limits)
    {
        if (limits == _buckets?.Limits) return;
        _buckets = limits is null ? null : new Buckets(limits, CreateBucket(limits.ReadRate), CreateBucket(limits.WriteRate));
    }

    /// <summary>Counts a request. Returns the error if it must be rejected.</summary>
    /// <param name="operation">The method's name, for the metric.</param>
    public string? Admit(RequestClass kind, string operation) =>
        _buckets is { } buckets && kind != RequestClass.Exempt ? Take(buckets, kind == RequestClass.Write, operation) : null;

    private string? Take(Buckets buckets, bool isWrite, string operation)
    {
        if ((isWrite ? buckets.Writes : buckets.Reads).TryTake()) return null;
        metrics.Series(
            MetricKind.Counter, "rpc.rate_limit.exceeded", new MetricLabel("limit_type", isWrite ? "global/write" : "global/read"),
            new MetricLabel("op", operation), new MetricLabel("mode", buckets.Limits.IsEnforced ? "enforcing" : "permissive")).Record(1);
        if (!buckets.Limits.IsEnforced) return null;
        return isWrite && isLeader() ? RpcErrors.RetryLater : RpcErrors.RetryElsewhere;
    }

    private RateLimiter CreateBucket(double rate) => new(rate, (int)Math.Clamp(Math.Ceiling(rate * BurstSeconds), 0, int.MaxValue), time);

    private sealed record Buckets(RequestLimits Limits, RateLimiter Reads, RateLimiter Writes);
}
