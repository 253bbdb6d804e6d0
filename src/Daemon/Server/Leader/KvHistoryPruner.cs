using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>Prunes key versions by age. The command carries the leader's time, so that every server prunes the same versions.</summary>
internal sealed partial class KvHistoryPruner(IServerContext server, CommandProposer commands, ILogger logger) : ILeaderRoutine
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly BackgroundTask _task = new("KV history pruning", server.Time, logger);

    /// <inheritdoc/>
    public ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        _task.StartOnThreadPool(RunAsync, leadership);
        return default;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => _task.StopAsync();

    private async Task RunAsync(CancellationToken leadership)
    {
        using var timer = new PeriodicTimer(Interval, server.Time);
        // The first check does not wait, because this server may be the leader for less than one interval.
        do
        {
            var command = new KvHistoryRequest { Op = KvHistoryRequest.Prune, Now = GoTime.From(server.Retention.GetUtcNow()) };
            while (!leadership.IsCancellationRequested && server.Store.Current.HasExpiredKvVersions(command.Now))
            {
                if (ProposalError.Describe(await commands.ProposeAsync(command)) is not { } error) continue;
                LogFailed(logger, error);
                break;
            }
        }
        while (await timer.WaitForNextTickAsync(leadership));
    }

    [LoggerMessage(7800, LogLevel.Warning, "failed to prune KV history: error={Error}")]
    private static partial void LogFailed(ILogger logger, string error);
}
