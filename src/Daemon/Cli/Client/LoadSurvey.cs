using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Telemetry.Load.Core;

namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>Reads the servers' figures from <c>/v1/operator/servers</c>, which requires <c>operator:read</c>.</summary>
internal static class LoadSurvey
{
    public const string Path = "/v1/operator/servers";

    /// <summary>Returns what limits the cluster, according to the response of <see cref="Path"/>.</summary>
    /// <returns>No bottlenecks and an error if the survey failed, or if no server reports figures.</returns>
    public static (IReadOnlyList<Bottleneck> Bottlenecks, string? Error) FindBottlenecks(Reply reply, LoadPeriod period)
    {
        const string Unsupported = "the servers do not report their load";
        if (!reply.TryRead(ReadAll, out ServerFigures[]? servers, out string error)) return ([], reply.Status == 404 ? Unsupported : error);
        return (BottleneckRules.Find(servers), servers.Any(static each => each.Load is not null) ? null : Unsupported);

        ServerFigures[] ReadAll(JsonElement root) => [.. root.Items().Select(item => Read(item, period))];
    }

    /// <summary>Reads one entry of the response. For use only within <see cref="Reply.TryRead"/>.</summary>
    public static ServerFigures Read(JsonElement server, LoadPeriod period)
    {
        JsonElement load = server.Field("Report").Field(period == LoadPeriod.Recent ? "RecentLoad" : "Load");
        return new ServerFigures(
            server.Text("ID"), server.Text("Node") is { Length: > 0 } node ? node : server.Text("ID"), server.Flag("Voter"),
            load.ValueKind == JsonValueKind.Object ? ReadLoad(load) : null);
    }

    /// <summary>Reads what a client agent's limits have rejected in the last minute, from <c>/v1/agent/self</c>.</summary>
    public static LimitRejections[] ReadClientRejections(JsonElement self) =>
    [
        .. self.Field("Stats").Members("recent_rejections").Select(static each =>
            new LimitRejections(each.Name, long.TryParse(each.Value.Text(), CultureInfo.InvariantCulture, out long count) ? count : 0)),
    ];

    private static ServerLoad ReadLoad(JsonElement load) => new()
    {
        CommitMilliseconds = load.Field("CommitMilliseconds").Real(),
        SyncMilliseconds = load.Field("SyncMilliseconds").Real(),
        LongestSyncMilliseconds = load.Field("LongestSyncMilliseconds").Real(),
        CpuCores = load.Field("CPUCores").Real(),
        CpuBusiestThreadShare = load.Field("CPUBusiestThreadShare").Real(),
        CpuLimitCores = load.Field("CPULimitCores").Real(),
        CpuWaitingThreads = load.Field("CPUWaitingThreads").Real(),
        CpuDelayMilliseconds = load.Field("CPUDelayMilliseconds").Real(),
        CpuThrottledShare = load.Field("CPUThrottledShare").Real(),
        GcPauseShare = load.Field("GCPauseShare").Real(),
        HeapBytes = (long)load.Number("HeapBytes"),
        HeapLimitBytes = (long)load.Number("HeapLimitBytes"),
        Followers = [.. load.Items("Followers").Select(ReadFollower)],
        Rejections = [.. load.Items("Rejections").Select(ReadRejections)],
    };

    private static FollowerLoad ReadFollower(JsonElement item) => new(
        item.Text("ID"), item.Field("RoundTripMilliseconds").Real(), item.Field("FastestRoundTripMilliseconds").Real(),
        item.Field("LagMilliseconds").Real());

    private static LimitRejections ReadRejections(JsonElement item) => new(item.Text("Limit"), (long)item.Number("Count"));
}
