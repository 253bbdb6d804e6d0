using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Telemetry.Metrics;

namespace Consul.Fast.Daemon.Tests.Acl;

public sealed class TimedTokenResolverTests : ITokenResolver
{
    private readonly MetricsRegistry _metrics = new(new TelemetryConfig { PrometheusRetentionTime = TimeSpan.FromHours(1) }, "host");
    private Task<ResolvedToken> _result = Task.FromResult(ResolvedToken.Unchecked);

    bool ITokenResolver.IsEnabled => true;

    private long Samples => Assert.Single(_metrics.All(), static series => series.Name == "consul.acl.ResolveToken").ReadTotals().Count;

    [Fact]
    public async Task Local_token_is_measured_without_allocating()
    {
        var resolver = new TimedTokenResolver(this, _metrics);
        await resolver.ResolveAsync("");
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 1000; i++) await resolver.ResolveAsync("");
        // The runtime itself may allocate, but an object per call would take 24,000 bytes.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8000);
        Assert.Equal(1001, Samples);
    }

    [Fact]
    public async Task Fetched_token_is_measured_when_it_arrives()
    {
        var fetch = new TaskCompletionSource<ResolvedToken>();
        _result = fetch.Task;
        ValueTask<ResolvedToken> resolving = new TimedTokenResolver(this, _metrics).ResolveAsync("secret");
        Assert.Equal(0, Samples);
        fetch.SetResult(ResolvedToken.NotFound);
        Assert.Equal((ResolvedToken.NotFound, 1), (await resolving, Samples));
    }

    ValueTask<ResolvedToken> ITokenResolver.ResolveAsync(string secret) => new(_result);
}
