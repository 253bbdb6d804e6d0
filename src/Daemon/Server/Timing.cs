using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Server;

/// <summary>Measures the duration of service calls.</summary>
internal static class Timing
{
    /// <summary>Records the duration of a call, whether it succeeds or fails.</summary>
    public static async ValueTask<T> MeasuredAsync<T>(this ValueTask<T> call, IMetricSeries series, long startTimestamp)
    {
        try
        {
            return await call;
        }
        finally
        {
            series.RecordSince(startTimestamp);
        }
    }
}
