namespace Consul.Fast.Daemon.Telemetry.Profiles;

/// <summary>A process profile whose samples are attributed to named categories.</summary>
/// <param name="Type">The sample type, such as <c>cpu</c>.</param>
/// <param name="Unit">The pprof unit: <c>nanoseconds</c>, <c>bytes</c> or <c>count</c>.</param>
/// <param name="Remark">A human-readable note on where the values come from.</param>
internal sealed record Profile(string Type, string Unit, string Remark, IReadOnlyList<ProfileSample> Samples)
{
    public DateTimeOffset Start { get; init; }

    /// <summary>The sampling duration, or zero for a point-in-time profile.</summary>
    public TimeSpan Duration { get; init; }
}

/// <param name="Names">The category path, from root to leaf.</param>
internal sealed record ProfileSample(long Value, params string[] Names);
