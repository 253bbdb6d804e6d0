using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Keeps the record of <see cref="OlderServers"/> up to date, and raises a cluster that has had none to its initial level. It must be the
/// first leader routine, because the others initialize the state, after which a new cluster cannot be told from an inherited one.
/// </summary>
/// <param name="initialLevel">The value of <c>initial_state_level</c>.</param>
internal sealed partial class OlderServerTracker(StateLevelGate levels, int initialLevel, TimeProvider time, ILogger logger)
    : ILeaderRoutine
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly BackgroundTask _task = new("older server tracking", time, logger);

    /// <inheritdoc/>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        if (await levels.RecordServersAsync() is { } error) return $"failed to record the servers' state levels: {error}";
        // The cluster works at its present level, and the loop retries the raise.
        if (await levels.RaiseNewClusterAsync(initialLevel) is { } notRaised) LogFailed(logger, notRaised);
        _task.Start([RunAsync], leadership);
        return null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => _task.StopAsync();

    private async ValueTask<string?> UpdateAsync() =>
        await levels.RecordServersAsync() ?? await levels.RaiseNewClusterAsync(initialLevel);

    private async Task RunAsync(CancellationToken leadership)
    {
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(leadership))
        {
            if (await UpdateAsync() is { } error) LogFailed(logger, error);
        }
    }

    [LoggerMessage(5489, LogLevel.Warning, "failed to record the servers' state levels: error={Error}")]
    private static partial void LogFailed(ILogger logger, string error);
}
