using static Consul.Fast.Daemon.Telemetry.Load.Core.FigureText;

namespace Consul.Fast.Daemon.Telemetry.Load.Core;

/// <summary>
/// Turns the servers' figures into causes and remedies. An unknown figure is 0, which is below every threshold. The alerts in
/// <c>examples/prometheus/alerts.yml</c> repeat the thresholds.
/// </summary>
internal static class BottleneckRules
{
    private const double FullHeapShare = 0.8;
    private const double GcPauseShare = 0.2;
    private const double ThrottledShare = 0.25;
    private const double BusyCpuShare = 0.85;
    private const double WaitingThreads = 1;
    private const double SlowSyncMilliseconds = 100;
    private const double StalledSyncMilliseconds = 1000;
    private const double DistantMilliseconds = 100;

    /// <summary>How far the mean round trip of a lossy link exceeds the fastest one. TCP resends a lost packet after 200 ms.</summary>
    private const double LossMilliseconds = 30;
    private const double LagMilliseconds = 500;
    private const int RejectionsMin = 10;

    /// <summary>While writes are faster than this, a cause that exhausts no limit is minor.</summary>
    private const double SlowCommitMilliseconds = 500;

    /// <summary>A server that lacks CPU or memory measures everything as slow, so its timings are ignored below this value.</summary>
    private const double StrainedMilliseconds = 1000;

    /// <summary>How often a sync or a round trip may have to wait for a core on each server.</summary>
    private const int WakeupsPerOperation = 4;

    private const string UseFasterDisk =
        "Move the data directory to a faster disk, such as a local SSD, or stop the other programs that use the disk";

    private const string ShowTop = "consul-fast operator top shows which clients cause the load";

    /// <summary>Returns what limits the cluster: causes before their symptoms, and minor ones last. Empty if it is healthy.</summary>
    public static IReadOnlyList<Bottleneck> Find(IReadOnlyList<ServerFigures> servers)
    {
        double commit = servers.Select(static each => each.Load?.CommitMilliseconds ?? 0).DefaultIfEmpty().Max();
        List<Bottleneck?> exhausted = [FindStallingDisks(servers)], delays = [FindSlowDisks(servers, commit)];
        foreach (ServerFigures server in servers)
        {
            if (server.Load is not { } load) continue;
            exhausted.Add(FindMemoryShortage(server.Name, load));
            if (FindCpuShortage(server.Name, load) is { } shortage) exhausted.Add(shortage);
            else delays.Add(FindBusyHost(server.Name, load));
            exhausted.Add(FindSaturatedThread(server.Name, load));
            delays.AddRange(FindSlowFollowers(server.Name, load, servers));
            exhausted.AddRange(load.Rejections.Select(rejections => FindLimit("server", server.Name, rejections)));
        }

        IEnumerable<Bottleneck> rated = delays.OfType<Bottleneck>().Select(each => each with { IsMinor = commit < SlowCommitMilliseconds });
        return [.. exhausted.OfType<Bottleneck>().Concat(rated).OrderBy(static each => (each.IsMinor, each.Kind))];
    }

    /// <summary>Returns the limits that a client agent has reached. They affect only that agent's callers, so all are advisories.</summary>
    public static IEnumerable<Bottleneck> FindClientLimits(string name, IEnumerable<LimitRejections> rejections) =>
        rejections.Select(each => FindLimit("client agent", name, each)).OfType<Bottleneck>()
            .Select(static each => each with { IsAdvisory = true });

    private static Bottleneck? FindMemoryShortage(string name, ServerLoad load)
    {
        bool isPausing = load.GcPauseShare >= GcPauseShare;
        if (load.HeapLimitBytes > 0 && load.HeapBytes >= load.HeapLimitBytes * FullHeapShare)
        {
            string pauses = isPausing ? $", and the GC pauses it {FormatShare(load.GcPauseShare)} of the time" : "";
            return new(
                BottleneckKind.Memory,
                $"the heap of {name} is nearly full, with {FormatSize(load.HeapBytes)} of {FormatSize(load.HeapLimitBytes)}{pauses}",
                "Give the server more memory, or delete data");
        }

        return !isPausing ? null : new(
            BottleneckKind.Memory, $"the GC pauses {name} {FormatShare(load.GcPauseShare)} of the time",
            $"Give the server more memory, or send fewer large requests; {ShowTop}");
    }

    private static Bottleneck? FindCpuShortage(string name, ServerLoad load)
    {
        if (load.CpuThrottledShare >= ThrottledShare)
        {
            return new(
                BottleneckKind.Cpu,
                $"server {name} is throttled: its CPU quota of {FormatCores(load.CpuLimitCores)} runs out in "
                + $"{FormatShare(load.CpuThrottledShare)} of the scheduler's periods",
                "Raise or remove the CPU limit of its container or systemd unit");
        }

        if (load.CpuLimitCores == 0 || load.CpuCores < load.CpuLimitCores * BusyCpuShare) return null;
        string share = FormatShare(Math.Min(1, load.CpuCores / load.CpuLimitCores));
        return new(
            BottleneckKind.Cpu, $"server {name} uses {share} of its {FormatCores(load.CpuLimitCores)}",
            $"Add cores, or spread reads over the servers with ?stale; {ShowTop}");
    }

    private static Bottleneck? FindBusyHost(string name, ServerLoad load) =>
        load.CpuWaitingThreads < Math.Max(WaitingThreads, load.CpuCores) ? null : new(
            BottleneckKind.Cpu,
            $"server {name} waits for a core longer than it runs, and gets {FormatCores(load.CpuCores)} of the host's "
            + FormatCores(load.CpuLimitCores),
            "Move other programs off its host, or add cores");

    private static Bottleneck? FindSaturatedThread(string name, ServerLoad load)
    {
        if (load.CpuBusiestThreadShare < BusyCpuShare || IsStrained(load)) return null;
        string cause = $"one thread of server {name} is busy {FormatShare(load.CpuBusiestThreadShare)} of the time, although the server "
            + $"uses only {FormatShare(load.CpuCores / load.CpuLimitCores)} of its {FormatCores(load.CpuLimitCores)}";
        string remedy = $"Spread the requests over more agents, with ?stale for reads, or use faster cores; {ShowTop}";
        return new(BottleneckKind.Thread, cause, remedy) { IsAdvisory = true };
    }

    private static bool IsStrained(ServerLoad? load) =>
        load is not null && (FindMemoryShortage("", load) ?? FindCpuShortage("", load) ?? FindBusyHost("", load)) is not null;

    private static double EstimateWaitForCore(ServerLoad? load) => WakeupsPerOperation * (load?.CpuDelayMilliseconds ?? 0);

    private static bool HasSlowDisk(ServerLoad? load) =>
        load?.SyncMilliseconds - EstimateWaitForCore(load) >= (IsStrained(load) ? StrainedMilliseconds : SlowSyncMilliseconds);

    private static Bottleneck? FindSlowDisks(IReadOnlyList<ServerFigures> servers, double commit)
    {
        ServerFigures[] slow = [.. servers.Where(static each => HasSlowDisk(each.Load))];
        if (slow.Length == 0) return null;
        double[] times = [.. slow.Select(static each => each.Load!.SyncMilliseconds)];
        string cause = ExplainWrites(commit, times, $"syncs take {FormatRange(times)} on {ListNames(slow, servers)}");
        return new(BottleneckKind.Disk, cause, UseFasterDisk);
    }

    /// <summary>A mean hides a stall among many fast syncs.</summary>
    private static bool HasStallingDisk(ServerLoad? load) =>
        load?.LongestSyncMilliseconds >= StalledSyncMilliseconds && !HasSlowDisk(load)
        // A GC or a quota can pause the server for that long during a sync. Other programs delay it only by milliseconds.
        && (FindMemoryShortage("", load) ?? FindCpuShortage("", load)) is null;

    private static Bottleneck? FindStallingDisks(IReadOnlyList<ServerFigures> servers)
    {
        ServerFigures[] stalling = [.. servers.Where(static each => HasStallingDisk(each.Load))];
        if (stalling.Length == 0) return null;
        string times = FormatRange([.. stalling.Select(static each => each.Load!.LongestSyncMilliseconds)]);
        string cause = $"some syncs stall for {times} on {ListNames(stalling, servers)}";
        return new(BottleneckKind.DiskStall, cause, UseFasterDisk) { IsAdvisory = true };
    }

    private static IEnumerable<Bottleneck> FindSlowFollowers(string leaderName, ServerLoad leader, IReadOnlyList<ServerFigures> servers)
    {
        var slow =
            from timing in leader.Followers
            join server in servers on timing.Id equals server.Id
            let problem = Classify(leader, server, timing)
            where problem != FollowerProblem.None
            group (Server: server, Time: problem == FollowerProblem.Lag ? timing.LagMilliseconds : timing.RoundTripMilliseconds) by problem;
        foreach (var followers in slow)
        {
            double[] times = [.. followers.Select(static each => each.Time)];
            string names = ListNames(followers.Select(static each => each.Server)), time = FormatRange(times);
            Bottleneck found = followers.Key switch
            {
                FollowerProblem.Loss => new(
                    BottleneckKind.Network, $"round trips from {leaderName} to {names} take {time} on average, but are fast at times",
                    followers.All(static each => each.Server.Load is not null) ? "Check the network for packet loss and congestion"
                        : $"Check the network for packet loss and congestion, and the CPU load on {names}"),
                FollowerProblem.Distance => new(
                    BottleneckKind.Network, $"round trips from {leaderName} to {names} take {time}",
                    "Check the network, or run the voters closer together; a distant server can be a read replica"),
                _ => new(
                    BottleneckKind.Follower, $"log entries from {leaderName} take {time} to be stored on {names}",
                    $"Check the disk and CPU of {names}, and the bandwidth from the leader"),
            };
            yield return found with { Cause = ExplainWrites(leader.CommitMilliseconds, times, found.Cause) };
        }
    }

    /// <summary>Reports nothing that the disk, CPU or memory of either server explains.</summary>
    private static FollowerProblem Classify(ServerLoad leader, ServerFigures follower, FollowerLoad timing)
    {
        bool isStrained = IsStrained(leader) || IsStrained(follower.Load);
        double waiting = EstimateWaitForCore(leader) + EstimateWaitForCore(follower.Load);
        double excess = timing.RoundTripMilliseconds - timing.FastestRoundTripMilliseconds - waiting;
        if (excess >= Math.Max(isStrained ? StrainedMilliseconds : LossMilliseconds, timing.FastestRoundTripMilliseconds))
            return FollowerProblem.Loss;
        // No write waits for a read replica, which may be far away on purpose.
        if (follower.IsVoter && timing.FastestRoundTripMilliseconds >= DistantMilliseconds) return FollowerProblem.Distance;
        bool isExplained = isStrained || HasSlowDisk(follower.Load);
        return !isExplained && timing.LagMilliseconds - timing.RoundTripMilliseconds >= LagMilliseconds
            ? FollowerProblem.Lag : FollowerProblem.None;
    }

    private static Bottleneck? FindLimit(string role, string name, LimitRejections rejections)
    {
        if (rejections.Count < RejectionsMin) return null;
        long count = rejections.Count;
        const string SendFewer = $"Raise the limit, or send fewer requests; {ShowTop}";
        (string what, string remedy) = rejections.Limit switch
        {
            LimitNames.Overload => ($"{count} expensive requests", $"Slow down their client; {ShowTop}"),
            LimitNames.HttpConnections or LimitNames.RpcConnections =>
                ($"{count} connections", $"Raise the limit, or let the client use fewer connections; the {role}'s log names its address"),
            LimitNames.Watches => ($"{count} blocking queries and streams", $"Close those that are unused, or give the {role} more memory"),
            // An agent retries such a request dozens of times, and the server cannot recognize a retry.
            LimitNames.ReadRate or LimitNames.WriteRate => ($"requests {count} times, including the agents' retries,", SendFewer),
            _ => ($"{count} requests", SendFewer),
        };
        string reason = rejections.Limit == LimitNames.Watches ? "its memory budget" : rejections.Limit;
        return new(BottleneckKind.Limit, $"{role} {name} has recently rejected {what} because of {reason}", remedy)
        {
            // Rate limits are off by default, so the operator wants these rejections.
            IsAdvisory = rejections.Limit is LimitNames.ReadRate or LimitNames.WriteRate or LimitNames.RpcRate,
        };
    }

    /// <summary>
    /// Blames slow writes on a cause only if their times match. A commit needs only a quorum, and may wait for a few earlier rounds.
    /// </summary>
    private static string ExplainWrites(double commit, double[] times, string cause) =>
        commit >= times.Min() / 2 && commit <= times.Max() * 4 ? $"writes take {FormatTime(commit)}, because {cause}" : cause;

    private static string ListNames(IEnumerable<ServerFigures> servers) => string.Join(", ", servers.Select(static each => each.Name));

    private static string ListNames(ServerFigures[] some, IReadOnlyList<ServerFigures> all) =>
        some.Length > 1 && some.Length == all.Count ? "all servers" : ListNames(some);

    private enum FollowerProblem
    {
        None,
        Loss,
        Distance,
        Lag,
    }
}
