namespace Consul.Fast.Daemon.Cli.Debug;

/// <summary>The capture targets that <c>-capture</c> accepts.</summary>
internal static class DebugTargets
{
    public const string Logs = "logs";

    private static readonly (string, string) s_none = ("", "");

    public static readonly string[] All = ["metrics", Logs, "pprof", "host", "agent", "cluster"];

    /// <summary>Returns the sources that are captured once.</summary>
    public static List<DebugSource> Static(IReadOnlyList<string> targets) => Get(
        targets,
        ("host", new DebugSource("host.json", "/v1/agent/host", DebugFormat.SortedJson, s_none)),
        ("agent", new DebugSource("agent.json", "/v1/agent/self", DebugFormat.SortedJson, s_none)),
        ("cluster", new DebugSource("cluster.json", "/v1/agent/members", DebugFormat.Json, ("wan", "1"))));

    /// <summary>Returns the sources that are captured in every interval.</summary>
    public static List<DebugSource> PerInterval(IReadOnlyList<string> targets) => Get(
        targets,
        ("pprof", Profile("heap.prof", "heap", "heap profile", null)),
        ("pprof", Profile("goroutine.prof", "goroutine", "goroutine profile", null)),
        ("metrics", new DebugSource("metrics.json", "/v1/agent/metrics", DebugFormat.Json, s_none)));

    /// <summary>Returns the sources that the agent records over a period of time.</summary>
    public static List<DebugSource> Lasting(IReadOnlyList<string> targets, TimeSpan duration, TimeSpan interval) => Get(
        targets,
        ("pprof", Profile("profile.prof", "profile", "cpu profile", duration)),
        ("pprof", Profile("trace.out", "trace", "trace", interval)));

    /// <param name="time">How long the agent records, or null if it responds immediately.</param>
    private static DebugSource Profile(string file, string name, string what, TimeSpan? time) => new(
        file, "/debug/pprof/" + name, DebugFormat.AsSent, time is { } interval ? ("seconds", $"{(int)interval.TotalSeconds}") : s_none,
        $"failed to collect {what}: ");

    private static List<DebugSource> Get(IReadOnlyList<string> targets, params ReadOnlySpan<(string Target, DebugSource Source)> sources)
    {
        List<DebugSource> wanted = [];
        foreach ((string target, DebugSource source) in sources)
        {
            if (targets.Contains(target)) wanted.Add(source);
        }

        return wanted;
    }
}
