using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Telemetry;

namespace Consul.Fast.Daemon.Host;

/// <summary>
/// The <c>configuration</c> stats group, which lists the settings that have no effect or need a restart. Omitted if there are none.
/// </summary>
internal static class SettingStats
{
    public static IEnumerable<StatGroup> Get(AgentConfig config)
    {
        if (config.WithoutEffect.Count == 0 && config.WaitForRestart.Count == 0) yield break;
        yield return new StatGroup("configuration",
        [
            new("wait_for_restart", string.Join(", ", config.WaitForRestart)),
            new("without_effect", string.Join(", ", config.WithoutEffect)),
        ]);
    }
}
