namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>
/// A bounded window of one series' latest samples, used to compute quantiles. At high sample rates, the oldest samples are overwritten.
/// </summary>
internal sealed class QuantileWindow
{
    /// <summary>Older samples are ignored.</summary>
    private static readonly long MaxAgeTicks = TimeSpan.FromSeconds(10).Ticks;

    private const int SamplesMax = 512;

    /// <summary>Allocated on the first sample, because most series never get one.</summary>
    private (long Ticks, double Value)[] _samples = [];
    private long _next;

    public void Add(double value, long ticks)
    {
        if (_samples.Length == 0) _samples = new (long, double)[SamplesMax];
        _samples[_next++ % SamplesMax] = (ticks, value);
    }

    /// <summary>Returns the 0.5, 0.9 and 0.99 quantiles, which are NaN if there are no recent samples.</summary>
    public double[] Read(long nowTicks)
    {
        double[] recent = [.. _samples.Where(sample => sample.Ticks > nowTicks - MaxAgeTicks).Select(static sample => sample.Value)
            .Order()];
        return [At(recent, 0.5), At(recent, 0.9), At(recent, 0.99)];
    }

    private static double At(double[] sorted, double quantile) =>
        sorted.Length == 0 ? double.NaN : sorted[Math.Min(sorted.Length - 1, (int)Math.Ceiling(quantile * sorted.Length) - 1)];
}
