using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The measurements of one step.</summary>
/// <param name="Rate">The target rate, or 0 if there is none.</param>
internal sealed record BenchResult(int Connections, long Rate, BenchTally Tally, StepUsage Usage)
{
    /// <summary>For each change, the time until it had reached all watchers or clients. Null for a workload of requests.</summary>
    public LatencyHistogram? Changes { get; init; }

    /// <summary>The servers' CPU time between the changes and their last deliveries, if their processes are known.</summary>
    public TimeSpan? WakingCpu { get; init; }

    public ClientFigures? Clients { get; init; }

    /// <summary>Null if elections were not observed.</summary>
    public long? Elections { get; init; }

    /// <summary>Why the step did not hold, or null.</summary>
    public string? Problem { get; init; }

    public bool IsInterrupted { get; init; }

    /// <summary>If the generator had too few connections for the rate, a clause that says so and names the remedy.</summary>
    public string? ConnectionLimit { get; init; }

    /// <summary>What the agent and the servers reported at the end; null for a step of a ramp that held.</summary>
    public BenchCause? Cause { get; init; }

    /// <summary>The time on the <see cref="LatencyTimeline"/> at which the step began to connect.</summary>
    public TimeSpan Start { get; init; }

    /// <summary>What a ramp raises.</summary>
    public long Load => Changes is null ? Rate : Connections;

    public double PerSecond => Tally.Successes / Math.Max(1e-6, Usage.Elapsed.TotalSeconds);

    public long P99 => Tally.Latencies.At(0.99);
}

/// <param name="Added">The simulated clients that this step added.</param>
/// <param name="ConnectTime">The time until they had connected, registered, created their sessions and started their queries.</param>
/// <param name="Lost">The clients that have lost their session or registration.</param>
internal sealed record ClientFigures(int Added, TimeSpan ConnectTime, int Lost);

/// <summary>The results of a benchmark, which has at least one step.</summary>
/// <param name="Unit">The unit of the steps' load.</param>
/// <param name="Steps">In the order of their loads.</param>
/// <param name="Summary">The concluding sentence of a ramp; null without <c>-ramp</c>.</param>
internal sealed record BenchOutcome(string Title, string Unit, IReadOnlyList<BenchResult> Steps, string? Summary)
{
    /// <summary>The last step that held, or else the one with the lowest load.</summary>
    public BenchResult Best => Steps.LastOrDefault(static step => step.Problem is null) ?? Steps[0];

    /// <summary>Why the benchmark failed, or null. A ramp fails if its first step did, even if a lower load held.</summary>
    public string? Problem => Best.Problem ?? (Steps.MinBy(static step => step.Start) is { Problem: { } problem } first
        ? $"the starting load of {first.Load:N0} {Unit} did not hold: {problem}" : null);

    public BenchSetup? Setup { get; init; }

    public BenchTimeline? Timeline { get; init; }
}
