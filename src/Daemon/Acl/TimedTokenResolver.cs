using System.Diagnostics;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Acl;

/// <summary>Records how long another resolver takes, as Consul's <c>acl.ResolveToken</c>.</summary>
internal sealed class TimedTokenResolver(ITokenResolver inner, IMetrics metrics) : ITokenResolver
{
    private readonly IMetricSeries _duration = metrics.Series(MetricKind.Sample, "acl.ResolveToken");

    public bool IsEnabled => inner.IsEnabled;

    public ValueTask<ResolvedToken> ResolveAsync(string secret)
    {
        long start = Stopwatch.GetTimestamp();
        ValueTask<ResolvedToken> resolving = inner.ResolveAsync(secret);
        if (!resolving.IsCompleted) return FinishAsync(resolving, start);
        _duration.RecordSince(start);
        return resolving;
    }

    public ResolvedToken? FindLastKnown(string secret) => inner.FindLastKnown(secret);

    public Task? WaitForChange(ResolvedToken known, CancellationToken cancellation) => inner.WaitForChange(known, cancellation);

    private async ValueTask<ResolvedToken> FinishAsync(ValueTask<ResolvedToken> resolving, long start)
    {
        ResolvedToken token = await resolving;
        _duration.RecordSince(start);
        return token;
    }
}
