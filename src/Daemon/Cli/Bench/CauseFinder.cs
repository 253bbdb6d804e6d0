using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Telemetry.Load.Core;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Finds what limited a step: a limit of the agent itself, which the servers never see, or a bottleneck of the servers.</summary>
internal static class CauseFinder
{
    public static async Task<BenchCause> FindAsync(BenchTarget target, BenchResult step)
    {
        (IReadOnlyList<Bottleneck> reported, string? error) =
            LoadSurvey.FindBottlenecks(await target.InspectAsync(LoadSurvey.Path), LoadPeriod.Recent);
        // Without failures, a limit has rejected only the requests of others.
        List<Bottleneck> found = [.. reported.Where(each => step.Tally.Failures.Count > 0 || each.Kind != BottleneckKind.Limit)];
        // A DNS response does not say why the lookup failed.
        if (step.Tally.Failures.Keys.Any(reason => target.Flags.Work == "dns" || Rejection.Split(reason).Reason == Rejection.Limited))
        {
            Reply self = await target.InspectAsync("/v1/agent/self");
            if (self.TryRead(root => FindAgentLimits(root, step, found), out Bottleneck[]? limits, out string failure))
                found.InsertRange(0, limits);
            else
                error = $"failed to read the agent's limits: {failure}{(self.Status == 403 ? " (requires agent:read)" : "")}";
        }

        return new BenchCause([.. found.Select(static each => new BenchBottleneck($"{each.Kind}", each.Cause, each.Remedy))], error ?? "");
    }

    /// <summary>
    /// Consul does not report its recent rejections, and a server's own rate limit may reject the survey. The limit is then the cause if
    /// the step exceeded it, because overload protection sends the same response.
    /// </summary>
    /// <param name="known">What the servers have reported.</param>
    private static Bottleneck[] FindAgentLimits(JsonElement self, BenchResult step, List<Bottleneck> known)
    {
        string node = self.Field("Config").Text("NodeName");
        Bottleneck[] reported = [.. BottleneckRules.FindClientLimits(node, LoadSurvey.ReadClientRejections(self))];
        if (reported.Length > 0 || known.Exists(static each => each.Kind == BottleneckKind.Limit)) return reported;
        double rate = self.Field("DebugConfig").Field("RPCRateLimit").Real();
        long rejected = step.Tally.Failures.GetValueOrDefault(Rejection.Limited);
        if (rate <= 0 || rejected == 0 || step.Tally.Successes + rejected <= rate * step.Usage.Elapsed.TotalSeconds) return [];
        string role = self.Field("Config").Flag("Server") ? "server" : "client agent";
        return
        [
            new Bottleneck(
                BottleneckKind.Limit, $"{role} {node} allows {rate} RPCs per second because of {LimitNames.RpcRate}",
                "Raise the limit, or send fewer requests"),
        ];
    }
}
