using Consul.Fast.Net;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Writes the statuses of API gateways and routes, and the <c>bound-api-gateway</c> entries. Each round starts from the stored entries
/// alone, so the routine converges after a failover or a restore.
/// </summary>
internal sealed partial class GatewayStatusWriter(IServerContext server, CommandProposer commands, ILogger logger) : ILeaderRoutine
{
    /// <summary>The shortest interval between rounds, so that a burst of writes shares one round.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_idleWait = TimeSpan.FromMinutes(10);

    private readonly BackgroundTask _task = new("API gateway statuses", server.Time, logger);

    /// <inheritdoc/>
    public ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        _task.StartOnThreadPool(RunAsync, leadership);
        return default;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => _task.StopAsync();

    private static ulong GetEntriesIndex(ClusterState state) =>
        state.ConfigEntry(ConfigEntryKinds.Mesh, ConfigEntryKinds.Mesh, watches: null).Index;

    private async Task RunAsync(CancellationToken leadership)
    {
        var watches = new WatchSet();
        var failureLog = LogThrottle.OnChange(server.Time);
        do
        {
            ClusterState state = server.Store.Current;
            ulong index = GetEntriesIndex(state);
            watches.Clear();
            IReadOnlyList<ConfigEntryRequest> writes =
                GatewayStatusPlan.FindWrites(state, GoTime.From(server.Time.GetUtcNow().UtcDateTime), watches);
            string? error = writes.Count == 0 ? null : await WriteAsync(writes, leadership);
            if (error is null) failureLog.Reset();
            else if (!leadership.IsCancellationRequested && failureLog.ShouldLog(error)) LogFailed(logger, error);
            await WaitForChangeAsync(index, watches, error is null ? s_idleWait : s_retryInterval, leadership);
        }
        while (await server.Time.SleepAsync(s_interval, leadership));
    }

    /// <returns>The first error, or null. A failed write does not hold back the others.</returns>
    private async ValueTask<string?> WriteAsync(IReadOnlyList<ConfigEntryRequest> writes, CancellationToken leadership)
    {
        // No client has asked for these writes, so they must not raise the level of a cluster that came from an earlier version.
        if (commands.Levels!.CheckOptional(ConfigEntryStatus.Feature) is { } reason) return reason;
        string? first = null;
        foreach (ConfigEntryRequest write in writes.TakeWhile(_ => !leadership.IsCancellationRequested))
        {
            if (ProposalError.Describe(await commands.ProposeAsync(write)) is { } error)
                first ??= $"{write.Entry.EntryKind}/{write.Entry.Name}: {error}";
        }

        return first;
    }

    /// <summary>A wait also ends for unrelated writes that precede it, so only a change of the config entries starts a round.</summary>
    private async ValueTask WaitForChangeAsync(ulong index, WatchSet watches, TimeSpan timeout, CancellationToken leadership)
    {
        for (ClusterState state = server.Store.Current; GetEntriesIndex(state) == index; state = server.Store.Current)
        {
            if (await server.Store.Watches.WaitAsync(watches, state.Version, timeout, leadership) != WakeReason.Changed) return;
        }
    }

    [LoggerMessage(
        5591, LogLevel.Warning, "API gateway statuses are not updated, so gateways on Consul's agents get no changes: error={Error}")]
    private static partial void LogFailed(ILogger logger, string error);
}
