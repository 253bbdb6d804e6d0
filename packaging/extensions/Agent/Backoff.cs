namespace Consul.Fast.Extensions;

/// <summary>The delay before a retry. It doubles with each consecutive failure, and has jitter.</summary>
internal static class Backoff
{
    private const double FirstMilliseconds = 100;
    private const double LastMilliseconds = 5000;

    /// <param name="failures">The number of consecutive failures, from 1.</param>
    public static TimeSpan GetDelay(int failures) => TimeSpan.FromMilliseconds(
        Math.Min(FirstMilliseconds * Math.Pow(2, failures - 1), LastMilliseconds) * (1 - (Random.Shared.NextDouble() / 2)));
}
