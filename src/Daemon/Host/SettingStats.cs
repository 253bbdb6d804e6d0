using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Host;

/// <summary>
/// The <c>configuration</c> stats group, which lists the settings that have no effect or need a restart, and says why the last reload
/// was rejected. Omitted if there is nothing to report.
/// </summary>
internal static class SettingStats
{
    public static IEnumerable<StatGroup> Get(AgentConfig config, string? reloadError)
    {
        if (config.WithoutEffect.Count == 0 && config.WaitForRestart.Count == 0 && reloadError is null) yield break;
        yield return new StatGroup("configuration",
        [
            .. reloadError is null ? [] : (KeyValuePair<string, string>[])
                [new("reload_error", Secrets.Redact(reloadError.Trim().Replace("\t", "").ReplaceLineEndings(" ")))],
            new("wait_for_restart", string.Join(", ", config.WaitForRestart)),
            new("without_effect", string.Join(", ", config.WithoutEffect)),
        ]);
    }
}
