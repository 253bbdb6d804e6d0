using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Telemetry.Load.Core;

/// <summary>A server's timings and resource use during a period. A figure is 0 if the server has too few measurements of it.</summary>
[ConsulStruct]
public sealed record ServerLoad
{
    /// <summary>On the leader, the time from the append of a log entry to its commit.</summary>
    public double CommitMilliseconds { get; init; }

    /// <summary>The time to write and sync a batch of log entries.</summary>
    public double SyncMilliseconds { get; init; }

    /// <summary>
    /// The longest of these times. For the last minute, the longest that occurred in both its halves, which ignores a single stall.
    /// </summary>
    public double LongestSyncMilliseconds { get; init; }

    /// <summary>The CPU time per second.</summary>
    [Field("CPUCores")]
    public double CpuCores { get; init; }

    /// <summary>The CPU time per second of the busiest thread, from 0 to 1.</summary>
    [Field("CPUBusiestThreadShare")]
    public double CpuBusiestThreadShare { get; init; }

    /// <summary>The cores that the server may use, or its CPU quota if that is lower.</summary>
    [Field("CPULimitCores")]
    public double CpuLimitCores { get; init; }

    /// <summary>The mean number of threads that were ready to run, but waited for a core.</summary>
    [Field("CPUWaitingThreads")]
    public double CpuWaitingThreads { get; init; }

    /// <summary>How long a thread waited each time before it got a core.</summary>
    [Field("CPUDelayMilliseconds")]
    public double CpuDelayMilliseconds { get; init; }

    /// <summary>The share of the scheduler's periods in which the CPU quota ran out, from 0 to 1.</summary>
    [Field("CPUThrottledShare")]
    public double CpuThrottledShare { get; init; }

    /// <summary>The share of the time for which the GC paused the server, from 0 to 1.</summary>
    [Field("GCPauseShare")]
    public double GcPauseShare { get; init; }

    /// <summary>The live heap after the last full GC.</summary>
    public long HeapBytes { get; init; }

    /// <summary>The heap limit, or the host's memory if there is none.</summary>
    public long HeapLimitBytes { get; init; }

    /// <summary>Empty unless the server is the leader.</summary>
    public IReadOnlyList<FollowerLoad> Followers { get; init; } = [];

    /// <summary>The limits that rejected requests or connections.</summary>
    public IReadOnlyList<LimitRejections> Rejections { get; init; } = [];
}

/// <summary>The leader's timings for one follower.</summary>
/// <param name="RoundTripMilliseconds">The time until the reply to a heartbeat, which does not involve the follower's disk.</param>
/// <param name="FastestRoundTripMilliseconds">The shortest of these times.</param>
/// <param name="LagMilliseconds">The time until the follower acknowledges log entries.</param>
[ConsulStruct]
public sealed record FollowerLoad(
    [property: Field("ID")] string Id, double RoundTripMilliseconds, double FastestRoundTripMilliseconds, double LagMilliseconds);

/// <summary>How often one limit rejected a request or a connection. Each retry counts.</summary>
/// <param name="Limit">The limit's setting, or <c>watches</c> for the limit on blocking queries and streams.</param>
[ConsulStruct]
public sealed record LimitRejections(string Limit, long Count);
