using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>
/// Finds settings for features that are not implemented. Reports only settings that would have an effect, so neither a setting that
/// disables a feature nor the settings of a disabled feature.
/// </summary>
internal static class UnimplementedSettings
{
    /// <summary>Key prefixes, each with a test for whether the feature they belong to is enabled.</summary>
    private static readonly (string[] Keys, Func<ConfigReader, bool> IsOn)[] Switches =
    [
        (["ports.proxy_", "primary_gateways"], static reader => reader.Flag("connect.enabled")),
    ];

    /// <param name="reader">A reader that ignores defaults, because only an explicit setting requests a feature.</param>
    public static IReadOnlyList<string> Find(ConfigObject merged, ConfigReader reader) =>
        [.. KeysByEffect.Find(merged, KeyEffect.NotYet, key => IsRequested(key, reader))];

    private static bool IsRequested(ConfigKey key, ConfigReader reader)
    {
        string path = key.Path;
        foreach ((string[] keys, Func<ConfigReader, bool> isOn) in Switches)
        {
            if (Array.Exists(keys, start => path.StartsWith(start, StringComparison.Ordinal))) return isOn(reader) && Differs(key, reader);
        }

        return Differs(key, reader);
    }

    /// <summary>Returns whether the value requests something other than this agent's behavior without the feature.</summary>
    private static bool Differs(ConfigKey key, ConfigReader reader) => key.Path switch
    {
        // True matches this agent's behavior.
        "telemetry.retry_failed_connection" => !reader.Flag(key.Path),
        // Neither value changes which keys this agent accepts.
        "disable_kv_key_validation" => true,
        // Both protocol versions are supported.
        "protocol" => false,
        _ => key.Type != KeyType.Bool || reader.Flag(key.Path),
    };
}
