namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>A benchmark's workload, rate and duration.</summary>
internal sealed record BenchPlan
{
    /// <summary>A description of the workload, for the report.</summary>
    public required string Title { get; init; }

    public required int Connections { get; init; }

    public required TimeSpan Duration { get; init; }

    /// <summary>
    /// How long to wait for in-flight requests at the end. An abandoned write could be applied after its key has been deleted.
    /// </summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The total requests per second across all connections, or 0 for no limit.</summary>
    public long Rate { get; init; }

    /// <summary>Returns the requests that the connection with the given index cycles through.</summary>
    public required Func<int, byte[][]> Requests { get; init; }

    /// <summary>Opens one connection.</summary>
    public required Func<CancellationToken, Task<Stream>> Connect { get; init; }
}
