namespace Consul.Fast.Daemon.Cli.Debug;

/// <summary>The timing limits of a debug capture.</summary>
/// <param name="ShortestDuration">The minimum duration. A shorter capture would not be useful.</param>
/// <param name="ShortestInterval">The minimum interval, which limits the load on the agent.</param>
/// <param name="Grace">Added to the duration, so that the last interval is captured as well.</param>
internal sealed record DebugTimes(TimeSpan ShortestDuration, TimeSpan ShortestInterval, TimeSpan Grace)
{
    public static readonly DebugTimes Default = new(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(2));

    /// <summary>The clock for the duration and the request timeouts.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;
}
