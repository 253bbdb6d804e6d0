using Consul.Fast.Daemon.Telemetry.Load.Core;
using static Consul.Fast.Daemon.Telemetry.Load.Core.FigureText;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Reports what limits the cluster's speed, and the figures of each server.</summary>
internal static class PerformanceDiagnosis
{
    public static void Check(SurveyedServer[] servers, Diagnosis diagnosis)
    {
        foreach (Bottleneck bottleneck in BottleneckRules.Find([.. servers.Select(static each => each.Figures)]))
            Report(bottleneck, diagnosis);
        foreach (SurveyedServer server in servers)
        {
            string figures = server.Figures.Load is { } load ? Describe(load, servers) : "reports no figures";
            diagnosis.AddDetail(Areas.Performance, $"{server.Name}: {figures}");
        }
    }

    /// <summary>Reports the limits of the queried agent, which the servers' figures do not cover if it is a client agent.</summary>
    public static void CheckClient(AgentInfo agent, Diagnosis diagnosis)
    {
        foreach (Bottleneck bottleneck in BottleneckRules.FindClientLimits(agent.Node, agent.LimitRejections))
            Report(bottleneck, diagnosis);
    }

    private static void Report(Bottleneck bottleneck, Diagnosis diagnosis)
    {
        bool isDisk = bottleneck.Kind is BottleneckKind.Disk or BottleneckKind.DiskStall;
        string area = isDisk && diagnosis.IsSelected(Areas.Disks) ? Areas.Disks : Areas.Performance;
        if (bottleneck.IsMinor || bottleneck.IsAdvisory) diagnosis.AddAdvisory(area, bottleneck.Message);
        else diagnosis.AddWarning(area, bottleneck.Message);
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

        if (load.HeapLimitBytes > 0) figures.Add(DescribeHeap(load));
        figures.AddRange(
            from follower in load.Followers
            join server in servers on follower.Id equals server.Id
            where follower.RoundTripMilliseconds > 0
            select $"round trip to {server.Name} {FormatTime(follower.RoundTripMilliseconds)} "
                + $"with lag {FormatTime(follower.LagMilliseconds)}");
        return figures.Count == 0 ? "has too few measurements yet"
            : string.Join(", ", figures) + (load.CpuCores > 0 ? "" : "; other figures need 30 s of measurements");
    }

    /// <summary>The live heap is unknown before the first full GC, and at times on Consul.Fast 0.4.0.</summary>
    private static string DescribeHeap(ServerLoad load) => load.HeapBytes > 0
        ? $"heap {FormatSize(load.HeapBytes)} of {FormatSize(load.HeapLimitBytes)}"
        : $"heap limit {FormatSize(load.HeapLimitBytes)}";
}
