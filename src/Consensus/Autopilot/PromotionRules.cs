namespace Consul.Fast.Consensus.Autopilot;

/// <summary>Decides which servers are promoted to voter. Read replicas never are.</summary>
public static class PromotionRules
{
    /// <summary>Returns the non-voters that have been healthy for long enough, sorted by ID.</summary>
    /// <param name="clock">The current time on the monotonic clock used to build the state.</param>
    public static IReadOnlyList<ServerState> Due(AutopilotState state, AutopilotPolicy policy, TimeSpan clock)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(policy);
        return HealthyFor(Required(state, policy, clock), state, clock);
    }

    /// <summary>Like <see cref="Due"/>, but requires the full stabilization time even from a new leader.</summary>
    public static IReadOnlyList<ServerState> Stable(AutopilotState state, AutopilotPolicy policy, TimeSpan clock)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(policy);
        return HealthyFor(policy.StabilizationTime, state, clock);
    }

    private static ServerState[] HealthyFor(TimeSpan required, AutopilotState state, TimeSpan clock) =>
        [.. state.Servers.Where(s => s.AwaitsPromotion && clock - s.StableAt >= required)];

    /// <summary>
    /// Returns the required stabilization time. It is zero until the leader itself has tracked health for that long; otherwise a new
    /// cluster would be left without voters.
    /// </summary>
    private static TimeSpan Required(AutopilotState state, AutopilotPolicy policy, TimeSpan clock) =>
        state.FirstUpdateAt is { } first && clock - first > policy.StabilizationTime ? policy.StabilizationTime : TimeSpan.Zero;
}
