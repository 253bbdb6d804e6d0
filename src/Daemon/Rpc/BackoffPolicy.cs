using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>The delays after consecutive failures. They double from <paramref name="First"/> up to <paramref name="Max"/>.</summary>
/// <param name="Jitter">The largest fraction by which a delay is randomly extended.</param>
/// <param name="QuickRetries">How many retries come before the backoff begins.</param>
/// <param name="QuickDelay">The delay before each of those retries.</param>
internal sealed record BackoffPolicy(TimeSpan First, TimeSpan Max, double Jitter = 0, int QuickRetries = 0, TimeSpan QuickDelay = default)
{
    public static BackoffPolicy Constant(TimeSpan delay) => new(delay, delay);

    /// <param name="chance">A random value between 0 and 1.</param>
    public TimeSpan GetDelay(int failures, double chance) =>
        failures <= QuickRetries ? QuickDelay : Backoff.ForRetry(failures - QuickRetries, First, Max) * (1 + (Jitter * chance));
}
