namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The requests, rate and duration of one <see cref="BenchRun"/>.</summary>
internal sealed record BenchPlan
{
    /// <summary>One function per connection.</summary>
    public required IReadOnlyList<BenchExchange> Exchanges { get; init; }

    public required TimeSpan Duration { get; init; }

    /// <summary>How long to wait for responses after the end. Overdue requests are still sent during its first quarter.</summary>
    public required TimeSpan Grace { get; init; }

    /// <summary>The total requests per second across all connections, or 0 for no limit.</summary>
    public long Rate { get; init; }

    /// <summary>
    /// Opens up to that many further connections, while requests are overdue. Returns none at a limit, or if it is canceled. Null for a
    /// fixed number of connections.
    /// </summary>
    public Func<int, CancellationToken, Task<IReadOnlyList<BenchExchange>>>? AddConnections { get; init; }
}

/// <summary>Sends one request and receives its response. Returns the reason if the response is not a success, or null.</summary>
/// <exception cref="IOException">The connection failed. The next call reconnects.</exception>
internal delegate ValueTask<string?> BenchExchange(CancellationToken cancellation);
