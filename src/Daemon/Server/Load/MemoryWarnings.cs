using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Telemetry.Load;
using Consul.Fast.Net;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Load;

/// <summary>
/// Warns before a server runs out of memory or cannot restore its own backup, and when its KV store is nearly full. Only the KV store has a
/// size limit, so the other warnings name the tables in which something may be leaking. Not thread safe.
/// </summary>
internal sealed partial class MemoryWarnings(IServerContext server, ILogger logger)
{
    private const int TablesLogged = 5;

    private readonly LogThrottle _heapLog = LogThrottle.OncePer(TimeSpan.FromMinutes(1), server.Time);
    private readonly LogThrottle _kvLog = LogThrottle.OncePer(TimeSpan.FromHours(1), server.Time);
    private readonly LogThrottle _restoreLog = LogThrottle.OncePer(TimeSpan.FromHours(1), server.Time);

    /// <summary>The size of the KV store at the previous check.</summary>
    private long _kvBytes;

    /// <summary>The result of the last full GC, and the size of the KV store at that time. Keys may have been deleted since.</summary>
    private (long Live, long KvBytes) _measured;

    /// <summary>
    /// Returns whether the old and the restored state fit in memory together. They share their unchanged keys, and the KV store's limit
    /// leaves space for a second copy anyway.
    /// </summary>
    public static bool CanRestore(long liveBytes, long kvBytes, long limitBytes) => (2 * liveBytes) - kvBytes < limitBytes;

    /// <summary>Call about once a second, because a leak can fill a small heap within seconds.</summary>
    public void Check()
    {
        ClusterState state = server.Store.Current;
        if (KvLimits.DescribeShortage(server.KvQuota.Measure(state), server.KvQuota.Limit) is { } shortage && _kvLog.ShouldLog())
            LogKvStoreFull(logger, shortage);
        long limit = MemoryBudget.Process.LimitBytes;
        long kvBytesBefore = _kvBytes;
        _kvBytes = KvStoreSize.Measure(state);
        // The cheap figure includes garbage, so it only rules a shortage out.
        long total = GC.GetTotalMemory(forceFullCollection: false);
        if (CanRestore(total, kvBytes: 0, limit) || state.IsReleased) return;
        long live = ResourceUsage.ReadLiveBytes();
        if (live != _measured.Live) _measured = (live, Math.Max(kvBytesBefore, _kvBytes));
        live = Math.Min(live, total);
        if (live >= limit * MemoryBudget.NearlyFull)
        {
            if (_heapLog.ShouldLog()) LogHeapFull(logger, live >> 20, limit >> 20, ListLargestTables(state));
        }
        else if (!CanRestore(live, _measured.KvBytes, limit) && _restoreLog.ShouldLog())
        {
            LogCannotRestore(logger, live >> 20, limit >> 20, ListLargestTables(state));
        }
    }

    private static string ListLargestTables(ClusterState state) => string.Join(", ", TableCounts.Count(state)
        .OrderByDescending(static table => table.Value).Take(TablesLogged).Select(static table => $"{table.Value} {table.Key}"));

    [LoggerMessage(6871, LogLevel.Warning, "memory is nearly full, and the server exits when it runs out; add memory, or delete data: "
        + "used_mib={Used} limit_mib={Limit} largest_tables={LargestTables}")]
    private static partial void LogHeapFull(ILogger logger, long used, long limit, string largestTables);

    [LoggerMessage(6873, LogLevel.Warning, "memory is too small to restore a snapshot of this state; add memory, or delete data: "
        + "used_mib={Used} limit_mib={Limit} largest_tables={LargestTables}")]
    private static partial void LogCannotRestore(ILogger logger, long used, long limit, string largestTables);

    [LoggerMessage(6872, LogLevel.Warning, "{Shortage}")]
    private static partial void LogKvStoreFull(ILogger logger, string shortage);
}
