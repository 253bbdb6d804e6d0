using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Compares the size of the KV store with its limit.</summary>
internal static class KvStoreDiagnosis
{
    private const int WarningPercent = 80;

    /// <summary>Below 100, because the write that would reach the limit is rejected.</summary>
    private const int CriticalPercent = 95;

    /// <summary>Reports the fullest server. All servers hold the same keys, but only the leader's limit rejects writes.</summary>
    public static void Check(SurveyedServer[] servers, Diagnosis diagnosis)
    {
        if (servers.Where(static each => each.KvStoreLimitBytes > 0).MaxBy(GetPercent) is not { } server) return;
        long percent = (long)GetPercent(server);
        string history = server.KvHistoryBytes == 0 ? "" : $", of which {KvLimits.FormatSize(server.KvHistoryBytes)} are history";
        string usage = $"the KV store has {KvLimits.FormatSize(server.KvStoreBytes)}{history}. "
            + $"That is {percent}% of the limit of {KvLimits.FormatSize(server.KvStoreLimitBytes)} on {server.Name}";
        bool isEnforced = servers.Any(each => each.Leader == each.Address && each.KvStoreLimitBytes == server.KvStoreLimitBytes);
        string effect = isEnforced ? "Writes that would exceed it are rejected"
            : "The leader does not enforce that limit, so the server can run out of memory";
        string message = $"{usage}. {effect}. Delete keys or history, add memory, or raise {LimitConfig.KvMaxStoreSizeKey}. "
            + KvLimits.TombstoneHint;
        if (percent >= CriticalPercent) diagnosis.AddCritical(Areas.Kv, message);
        else if (percent >= WarningPercent) diagnosis.AddWarning(Areas.Kv, message);
        else diagnosis.AddDetail(Areas.Kv, usage);
    }

    private static double GetPercent(SurveyedServer server) => 100.0 * server.KvStoreBytes / server.KvStoreLimitBytes;
}
