using Consul.Fast.Daemon.Telemetry.Load.Core;
using static Consul.Fast.Daemon.Telemetry.Load.Core.FigureText;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Reports what limits the cluster's speed, and the figures of each server.</summary>
internal static class PerformanceDiagnosis
{
    public static void Check(SurveyedServer[] servers, Diagnosis diagnosis)
    {
        foreach (Bottleneck bottleneck in BottleneckRules.Find([.. servers.Select(static each => each.Figures)]))
        {
            string area = bottleneck.Kind == BottleneckKind.Disk && diagnosis.IsSelected(Areas.Disks) ? Areas.Disks : Areas.Performance;
            if (bottleneck.IsMinor) diagnosis.AddAdvisory(area, bottleneck.Message);
            else diagnosis.AddWarning(area, bottleneck.Message);
        }

        foreach (SurveyedServer server in servers)
        {
            string figures = server.Figures.Load is { } load ? Describe(load, servers) : "reports no figures";
            diagnosis.AddDetail(Areas.Performance, $"{server.Name}: {figures}");
        }
    }

    /// <summary>Omits the figures that have too few measurements.</summary>
    private static string Describe(ServerLoad load, SurveyedServer[] servers)
    {
        List<string> figures = [];
        if (load.CommitMilliseconds > 0) figures.Add($"commit {FormatTime(load.CommitMilliseconds)}");
        if (load.SyncMilliseconds > 0) figures.Add($"sync {FormatTime(load.SyncMilliseconds)}");
        if (load is { CpuCores: > 0, CpuLimitCores: > 0 })
        {
            figures.Add($"CPU {FormatShare(load.CpuCores / load.CpuLimitCores)} of {FormatCores(load.CpuLimitCores)}");
            figures.Add($"wait for a core {FormatTime(load.CpuDelayMilliseconds)}");
            figures.Add($"GC pauses {FormatShare(load.GcPauseShare)}");
        }

        if (load.HeapLimitBytes > 0) figures.Add($"heap {FormatSize(load.HeapBytes)} of {FormatSize(load.HeapLimitBytes)}");
        figures.AddRange(
            from follower in load.Followers
            join server in servers on follower.Id equals server.Id
            where follower.RoundTripMilliseconds > 0
            select $"round trip to {server.Name} {FormatTime(follower.RoundTripMilliseconds)} "
                + $"with lag {FormatTime(follower.LagMilliseconds)}");
        return figures.Count == 0 ? "has too few measurements yet"
            : string.Join(", ", figures) + (load.CpuCores > 0 ? "" : "; other figures need 30 s of measurements");
    }
}
