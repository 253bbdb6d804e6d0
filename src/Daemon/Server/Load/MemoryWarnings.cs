using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Telemetry.Load;
using Consul.Fast.Net;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Load;

/// <summary>
/// Warns before a server runs out of memory, and when its KV store is nearly full. Only the KV store has a size limit, so the first warning
/// names the tables in which something may be leaking. Not thread safe.
/// </summary>
internal sealed partial class MemoryWarnings(IServerContext server, ILogger logger)
{
    private const int TablesLogged = 5;

    private readonly LogThrottle _heapLog = LogThrottle.OncePer(TimeSpan.FromMinutes(1), server.Time);
    private readonly LogThrottle _kvLog = LogThrottle.OncePer(TimeSpan.FromHours(1), server.Time);

    /// <summary>Call about once a second, because a leak can fill a small heap within seconds.</summary>
    public void Check()
    {
        ClusterState state = server.Store.Current;
        if (KvLimits.DescribeShortage(server.KvQuota.Measure(state), server.KvQuota.Limit) is { } shortage && _kvLog.ShouldLog())
            LogKvStoreFull(logger, shortage);
        long limit = MemoryBudget.Process.LimitBytes;
        // The cheap figure includes garbage, so it only rules a shortage out.
        if (GC.GetTotalMemory(forceFullCollection: false) < limit * MemoryBudget.NearlyFull) return;
        long live = ResourceUsage.ReadLiveBytes();
        if (live < limit * MemoryBudget.NearlyFull || !_heapLog.ShouldLog()) return;
        IEnumerable<string> tables = TableCounts.Count(state).OrderByDescending(static table => table.Value).Take(TablesLogged)
            .Select(static table => $"{table.Value} {table.Key}");
        LogHeapFull(logger, live >> 20, limit >> 20, string.Join(", ", tables));
    }

    [LoggerMessage(6871, LogLevel.Warning, "memory is nearly full, and the server exits when it runs out; add memory, or delete data: "
        + "used_mib={Used} limit_mib={Limit} largest_tables={LargestTables}")]
    private static partial void LogHeapFull(ILogger logger, long used, long limit, string largestTables);

    [LoggerMessage(6872, LogLevel.Warning, "{Shortage}")]
    private static partial void LogKvStoreFull(ILogger logger, string shortage);
}
