using System.Globalization;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Host;

/// <summary>
/// The <c>configuration</c> stats group, which lists the ignored variables and files and the settings that have no effect or need a
/// restart, and says why the last reload was rejected. Omitted if there is nothing to report.
/// The <c>limits</c> group has the values that depend on the host.
/// </summary>
internal static class SettingStats
{
    public static IEnumerable<StatGroup> Get(AgentConfig config, string? reloadError)
    {
        string loopbackLimit = config.Limits.HttpMaxConnectionsPerLoopbackClient.ToString(CultureInfo.InvariantCulture);
        yield return new StatGroup("limits", [new("http_max_conns_per_loopback_client", loopbackLimit)]);
        if (config.WithoutEffect.Count + config.IgnoredSources.Count + config.WaitForRestart.Count == 0 && reloadError is null) yield break;
        yield return new StatGroup("configuration",
        [
            .. config.IgnoredSources.Count == 0 ? [] : (KeyValuePair<string, string>[])
                [new("ignored_sources", string.Join(", ", config.IgnoredSources))],
            .. reloadError is null ? [] : (KeyValuePair<string, string>[])
                [new("reload_error", Secrets.Redact(reloadError.Trim().Replace("\t", "").ReplaceLineEndings(" ")))],
            new("wait_for_restart", string.Join(", ", config.WaitForRestart)),
            new("without_effect", string.Join(", ", config.WithoutEffect)),
        ]);
    }
}
