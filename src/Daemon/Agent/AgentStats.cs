using System.Globalization;
using System.Runtime.InteropServices;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Agent;

/// <summary>The stats that the agent reports about itself.</summary>
internal static class AgentStats
{
    /// <summary>Returns the stat groups of the agent and its components, sorted by name.</summary>
    public static async Task<IReadOnlyList<StatGroup>> AllAsync(LocalAgent agent, IAgentControl control, ApiVersion version) =>
    [
        .. (await control.StatsAsync()).Append(Agent(agent)).Append(Build(version)).Append(Runtime()).Concat(GetRejected(agent))
            .Concat(await GetDiskErrorsAsync(agent)).OrderBy(static group => group.Name, StringComparer.Ordinal),
    ];

    private static StatGroup Agent(LocalAgent agent) => new("agent",
    [
        new("check_monitors", Text(agent.RunningChecks.Monitors)),
        new("check_ttls", Text(agent.RunningChecks.Ttls)),
        new("checks", Text(agent.State.Checks().Count)),
        new("services", Text(agent.State.Services().Count)),
    ]);

    /// <summary>Returns the group of registrations that the catalog rejects. The group is omitted if there are none.</summary>
    private static StatGroup[] GetRejected(LocalAgent agent)
    {
        List<KeyValuePair<string, string>> rejections = agent.State.Rejections();
        if (agent.Syncer.Rejection is { } whole) rejections.Add(new("everything", whole));
        return rejections.Count == 0 ? [] : [new StatGroup("catalog_refuses", rejections)];
    }

    /// <summary>Returns the group of the data directory's errors. The group is omitted if there are none.</summary>
    private static async Task<StatGroup[]> GetDiskErrorsAsync(LocalAgent agent)
    {
        List<KeyValuePair<string, string>> errors = [];
        if (agent.StorageError is { } pending) errors.Add(new("pending_changes", pending));
        if (agent.Disk is { } disk && await disk.FindErrorAsync() is { } error) errors.Add(new("write_error", error));
        return errors.Count == 0 ? [] : [new StatGroup("data_dir", errors)];
    }

    private static StatGroup Build(ApiVersion version) => new("build",
    [
        new("prerelease", ""),
        new("revision", ""),
        new("version", version.Release),
        new("version_consul_fast", ConsulVersion.Product),
    ]);

    private static StatGroup Runtime() => new("runtime",
    [
        new("arch", RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => "amd64",
            Architecture.Arm64 => "arm64",
            Architecture other => other.ToString().ToLowerInvariant(),
        }),
        new("cpu_count", Text(Environment.ProcessorCount)),
        new("goroutines", Text(ThreadPool.ThreadCount)),
        new("max_procs", Text(Environment.ProcessorCount)),
        new("os", CurrentPlatform.SystemName),
        new("version", RuntimeInformation.FrameworkDescription),
    ]);

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
