using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>
/// Finds the settings of parts that are not built. Only those count that would do something: who writes that a part is to stay
/// off, or settings of one that is off, misses nothing.
/// </summary>
internal static class MissingParts
{
    /// <summary>Keys by their beginning, and when the part they belong to is on.</summary>
    private static readonly (string[] Keys, Func<ConfigReader, bool> IsOn)[] Switches =
    [
        (["addresses.grpc", "tls.grpc"], static reader => reader.Int("ports.grpc") > 0 || reader.Int("ports.grpc_tls") > 0),
        (["ports.proxy_", "primary_gateways"], static reader => reader.Flag("connect.enabled")),
        (["limits.request_limits"], static reader => reader.Text("limits.request_limits.mode", "disabled") is not ("" or "disabled")),
    ];

    public static IReadOnlyList<string> Find(ConfigObject merged, ConfigReader reader) =>
        KeysByEffect.Find(merged, KeyEffect.NotYet, key => Asks(key, reader));

    private static bool Asks(ConfigKey key, ConfigReader reader)
    {
        string path = key.Path;
        foreach ((string[] keys, Func<ConfigReader, bool> isOn) in Switches)
        {
            if (Array.Exists(keys, start => path.StartsWith(start, StringComparison.Ordinal))) return isOn(reader) && Differs(key, reader);
        }

        return Differs(key, reader);
    }

    /// <summary>Whether the value is another than that of an agent without the part.</summary>
    private static bool Differs(ConfigKey key, ConfigReader reader) => key.Path switch
    {
        "ports.grpc" or "ports.grpc_tls" => reader.Int(key.Path) > 0,
        // It is what happens here.
        "telemetry.retry_failed_connection" => !reader.Flag(key.Path, true),
        // Both are understood.
        "protocol" => false,
        _ => key.Type != KeyType.Bool || reader.Flag(key.Path),
    };
}
