namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>What is done, how often and for how long.</summary>
internal sealed record BenchPlan
{
    /// <summary>The work in words, for the report.</summary>
    public required string Title { get; init; }

    public required int Connections { get; init; }

    public required TimeSpan Duration { get; init; }

    /// <summary>For answers that are due at the end: a write that is not waited for may land after its key was deleted.</summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Requests a second on all connections together; 0 for as many as the server answers.</summary>
    public long Rate { get; init; }

    /// <summary>The requests that a connection sends in turn, by its number.</summary>
    public required Func<int, byte[][]> Requests { get; init; }

    /// <summary>Opens one connection.</summary>
    public required Func<CancellationToken, Task<Stream>> Connect { get; init; }
}
