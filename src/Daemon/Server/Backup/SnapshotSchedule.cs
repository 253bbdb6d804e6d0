using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Files;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Backup;

/// <summary>
/// Saves snapshots on a schedule. Each server saves its own, so every server has the complete series, leader changes leave no gaps, and
/// losing a host does not lose the backups.
/// </summary>
internal sealed class SnapshotSchedule : IAsyncDisposable
{
    /// <summary>Maximum delay before a failed snapshot is retried.</summary>
    private static readonly TimeSpan s_retry = TimeSpan.FromMinutes(1);

    private readonly IServerContext _server;
    private readonly BackupWriter _writer;
    private readonly ILogger _logger;
    private readonly SemaphoreSlim _changed = new(0);
    private readonly WorkQueue _disk = new("snapshot-schedule");
    private readonly BackgroundTask _task;
    private volatile SnapshotScheduleConfig _config;
    private volatile string _failure = "";
    private long _newestTicks;

    public SnapshotSchedule(IServerContext server, AgentConfig config, BackupWriter writer, ILogger logger)
    {
        _server = server;
        _writer = writer;
        _logger = logger;
        _config = config.SnapshotSchedule;
        _task = new BackgroundTask("snapshot schedule", server.Time, logger);
    }

    public bool IsEnabled => _config.Path.Length > 0;

    /// <summary>The error from the last attempt. Empty if it succeeded or scheduled snapshots are disabled.</summary>
    public string Failure => IsEnabled ? _failure : "";

    /// <summary>Whether the newest snapshot is less than two intervals old, which leaves time to save the one that is due.</summary>
    public bool IsFresh =>
        IsEnabled && (_server.Time.GetUtcNow().UtcTicks - Volatile.Read(ref _newestTicks)) / 2 < _config.Interval.Ticks;

    public void Start() => _task.StartOnThreadPool(RunAsync);

    public void Reload(AgentConfig config)
    {
        if (config.SnapshotSchedule == _config) return;
        _config = config.SnapshotSchedule;
        _changed.Release();
    }

    public async ValueTask DisposeAsync()
    {
        await _task.StopAsync();
        _changed.Dispose();
    }

    /// <summary>Derives the next due time from the snapshot files, so the loop has no state to lose in a restart.</summary>
    private async Task RunAsync(CancellationToken stop)
    {
        try
        {
            await SaveOnScheduleAsync(stop);
        }
        catch (Exception ex) when (!stop.IsCancellationRequested)
        {
            _failure = $"{_config.Path}: {ex.Message}";
            _server.Metrics.IncrCounter("snapshot.schedule.error");
            throw;
        }
    }

    private async Task SaveOnScheduleAsync(CancellationToken stop)
    {
        TimeSpan delay = TimeSpan.Zero;
        while (true)
        {
            SnapshotScheduleConfig config = _config;
            _server.Metrics.SetGauge("snapshot.schedule.interval", config.Path.Length == 0 ? 0 : config.Interval.TotalSeconds);
            if (config.Path.Length == 0)
            {
                await _changed.WaitAsync(stop);
                delay = TimeSpan.Zero;
                continue;
            }

            var files = new BackupFiles(config.Path, _server.NodeName);
            // A killed server may have left an unfinished snapshot.
            await _disk.RunAsync(() => _writer.Remove(files.Temporary));
            DateTime[] saved = await _disk.RunAsync(() => ListTimes(files));
            ReportLastSuccess(saved);
            TimeSpan wait = delay > TimeSpan.Zero ? delay : UntilNext(saved, config);
            if (wait > TimeSpan.Zero && await IsChangedWithinAsync(wait, stop))
            {
                delay = TimeSpan.Zero;
                continue;
            }

            delay = await TrySaveAsync(files, config, stop) ? TimeSpan.Zero : config.Interval < s_retry ? config.Interval : s_retry;
        }
    }

    /// <summary>Returns the times of the saved snapshots, newest first.</summary>
    private static DateTime[] ListTimes(BackupFiles files)
    {
        try
        {
            return [.. files.List().Select(static file => file.Time)];
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            // The save will hit the same error and report it.
            return [];
        }
    }

    /// <summary>
    /// Reports the time of the newest file, so that the gauge survives a restart. Ignores files with a future timestamp, which would hide
    /// a failing schedule.
    /// </summary>
    private void ReportLastSuccess(DateTime[] saved)
    {
        DateTime now = _server.Time.GetUtcNow().UtcDateTime;
        DateTime newest = saved.FirstOrDefault(time => time <= now, DateTime.UnixEpoch);
        Volatile.Write(ref _newestTicks, newest.Ticks);
        _server.Metrics.SetGauge("snapshot.schedule.last_success", (newest - DateTime.UnixEpoch).TotalSeconds);
    }

    /// <summary>
    /// Returns the time until the next snapshot is due. Based on the newest file, so a restart neither skips nor adds a snapshot.
    /// </summary>
    private TimeSpan UntilNext(DateTime[] saved, SnapshotScheduleConfig config)
    {
        if (saved is not [DateTime last, ..]) return TimeSpan.Zero;
        TimeSpan left = last + config.Interval - _server.Time.GetUtcNow().UtcDateTime;
        // Cap the wait, so that a file with a future timestamp cannot stall the schedule.
        return left > config.Interval ? config.Interval : left;
    }

    private async Task<bool> IsChangedWithinAsync(TimeSpan wait, CancellationToken stop)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task changed = _changed.WaitAsync(over.Token);
        bool isChanged = await Task.WhenAny(changed, Task.Delay(wait, _server.Time, over.Token)) == changed;
        await over.CancelAsync();
        stop.ThrowIfCancellationRequested();
        return isChanged;
    }

    private async Task<bool> TrySaveAsync(BackupFiles files, SnapshotScheduleConfig config, CancellationToken stop)
    {
        // Wait for a leader and its first write, in case the server has just started or an election is in progress.
        for (int i = 0; (_server.Consensus.Status.LeaderAddress.Length == 0 || _server.Store.Current.LastIndex == 0) && i < 30; i++)
            await Task.Delay(TimeSpan.FromSeconds(1), _server.Time, stop);
        long start = Stopwatch.GetTimestamp();
        string? error = await SaveAsync(files, stop);
        // Nothing has been written since startup.
        if (RaftErrors.IsNothingNew(error ?? "")) return false;
        _failure = error is null ? "" : $"{config.Path}: {error}";
        if (error is not null)
        {
            BackupLog.Failed(_logger, config.Path, error);
            _server.Metrics.IncrCounter("snapshot.schedule.error");
            return false;
        }

        _server.Metrics.AddSample("snapshot.schedule.save", Stopwatch.GetElapsedTime(start).TotalMilliseconds);
        await _disk.RunAsync(() => Prune(files, config));
        return true;
    }

    /// <returns>An error message, or null on success.</returns>
    private async Task<string?> SaveAsync(BackupFiles files, CancellationToken stop)
    {
        // A partitioned server has stale state, and its snapshots would push good ones out of retention.
        if (_server.Consensus.Status.LeaderAddress.Length == 0) return RpcErrors.NoLeader;
        RpcResult<SavedBackup> saved = await _writer.SaveAsync(files, stop);
        if (saved.Error is null) BackupLog.Saved(_logger, saved.Value.Path, saved.Value.Index);
        return saved.Error;
    }

    private void Prune(BackupFiles files, SnapshotScheduleConfig config)
    {
        try
        {
            DateTime now = _server.Time.GetUtcNow().UtcDateTime, retentionNow = _server.Retention.GetUtcNow();
            foreach (string path in BackupFiles.Outdated(files.List(), config.Retain, config.RetainTime, now, retentionNow))
                GradualDeleter.Shared.Delete(path);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            BackupLog.NotPruned(_logger, config.Path, GoErrors.Reason(ex));
        }
    }
}
