using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Keeps the record of <see cref="OlderServers"/> up to date. It must be the first leader routine, because the others initialize the state,
/// after which a new cluster cannot be told from an inherited one.
/// </summary>
internal sealed partial class OlderServerTracker(StateLevelGate levels, TimeProvider time, ILogger logger) : ILeaderRoutine
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly BackgroundTask _task = new("older server tracking", time, logger);

    /// <inheritdoc/>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        if (await levels.RecordServersAsync() is { } error) return $"failed to record the servers' state levels: {error}";
        _task.Start([RunAsync], leadership);
        return null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => _task.StopAsync();

    private async Task RunAsync(CancellationToken leadership)
    {
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(leadership))
        {
            if (await levels.RecordServersAsync() is { } error) LogFailed(logger, error);
        }
    }

    [LoggerMessage(5489, LogLevel.Warning, "failed to record the servers' state levels: error={Error}")]
    private static partial void LogFailed(ILogger logger, string error);
}
