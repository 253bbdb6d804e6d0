using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Xds.Ads;

/// <summary>The gRPC service <c>AggregatedDiscoveryService</c>, which runs each call as an <see cref="AdsStream"/>. Thread safe.</summary>
internal sealed class AdsService(GrpcRouter router, AdsContext context, IMetrics metrics)
{
    public const string DeltaPath = Prefix + "DeltaAggregatedResources";
    public const string StateOfTheWorldPath = Prefix + "StreamAggregatedResources";

    private const string Prefix = "/envoy.service.discovery.v3.AggregatedDiscoveryService/";

    private readonly Lock _gate = new();
    private int _streams;

    /// <summary>Registers a method. Call before the ports open.</summary>
    /// <param name="run">Serves a stream until it is closed, or throws <see cref="AdsException"/> to end it.</param>
    public void Add(string path, Func<AdsStream, Task> run)
    {
        router.AddBidirectional(path, call => ServeAsync(call, run));
        router.Restrict(path);
    }

    private async ValueTask<GrpcStatus> ServeAsync(Http2Stream call, Func<AdsStream, Task> run)
    {
        using var stream = new AdsStream(call, context, metrics);
        CountStreams(1);
        try
        {
            await run(stream);
            return GrpcStatus.Ok;
        }
        catch (AdsException ex)
        {
            stream.LogEnd(ex);
            return ex.Status;
        }
        finally
        {
            CountStreams(-1);
        }
    }

    private void CountStreams(int change)
    {
        IMetricSeries gauge = metrics.Series(MetricKind.Gauge, "xds.server.streams", new MetricLabel("version", "v3"));
        lock (_gate) gauge.Record(_streams += change);
    }
}
