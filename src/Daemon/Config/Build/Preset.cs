using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>
/// The values of <c>preset = "recommended"</c>, which <c>init</c> also writes. They replace defaults, so every source overrides them.
/// An upgrade must not change a running cluster's behavior, so other values need a preset with another name.
/// </summary>
internal static class Preset
{
    public const string Recommended = "recommended";

    private const string Key = "preset";
    private const string SnapshotPath = "snapshot_schedule.path";

    private static readonly Setting[] s_settings =
    [
        new("api_version", ApiVersion.V121.Name, static _ => true),
        new("dns_config.stale_if_error", "24h", static agent => !IsServer(agent)),
        new("performance.raft_multiplier", 1L, IsServer),
        new("snapshot_schedule.interval", "1h", SavesSnapshots),
        new(SnapshotPath, "backups", SavesSnapshots),
        new("snapshot_schedule.retain", 24L, SavesSnapshots),
        new("telemetry.disable_hostname", true, static _ => true),
        new("telemetry.prometheus_retention_time", "60s", static _ => true),
        // The built-in UI cannot be combined with a directory.
        new("ui_config.enabled", true, static agent => IsServer(agent) && !agent.Has("ui_config.dir") && !agent.Has("ui_dir")),
    ];

    /// <summary>Returns the value that the agent's preset has for a key, or null.</summary>
    public static object? Find(string path, ConfigReader agent)
    {
        if (!agent.Has(Key) || FindSetting(path) is not { } setting || !setting.AppliesTo(agent)) return null;
        return path == SnapshotPath ? GetSnapshotPath(agent.Text("data_dir")) : setting.Value;
    }

    /// <summary>Returns the values of the agent's preset as a source, for reports. It is empty without a preset.</summary>
    /// <exception cref="ConfigException">The preset is unknown.</exception>
    public static ConfigLayer CreateLayer(ConfigReader agent)
    {
        string name = agent.Text(Key);
        if (name is not ("" or Recommended)) throw new ConfigException($"{Key} must be \"{Recommended}\", not {GoText.Quote(name)}");
        var values = new ConfigObject();
        foreach (Setting setting in s_settings)
        {
            if (Find(setting.Path, agent) is { } value) values.SetAt(SchemaNode.Root.PathTo(setting.Path), value);
        }

        return new ConfigLayer(ConfigLayerKind.Preset, $"{Key} {name}", values);
    }

    /// <summary>Returns an error if only the preset's API version makes <c>ports.grpc</c> serve plaintext.</summary>
    public static string? FindLostTls(AgentConfig config, ConfigReader agent) =>
        agent.Has(Key) && !agent.Has("api_version") && (config with { ApiVersion = ApiVersion.V110 }).EncryptsGrpcPort
            ? "ports.grpc would lose its TLS, because the preset selects api_version \"1.21\". To keep TLS, rename ports.grpc to "
                + "ports.grpc_tls. To serve plaintext on that port, set api_version = \"1.21\""
            : null;

    /// <summary>Returns a key's value, whichever agents it applies to.</summary>
    public static object GetValue(string path) => FindSetting(path)!.Value;

    public static string GetSnapshotPath(string dataDirectory) => $"{dataDirectory}/{GetValue(SnapshotPath)}";

    private static Setting? FindSetting(string path) => Array.Find(s_settings, setting => setting.Path == path);

    private static bool IsServer(ConfigReader agent) => agent.Flag("server");

    private static bool SavesSnapshots(ConfigReader agent) =>
        IsServer(agent) && !agent.Flag("read_replica") && !agent.IsDevMode && agent.Has("data_dir");

    /// <param name="Value">Typed like a value from a decoded source. The snapshot path is relative to the data directory.</param>
    private sealed record Setting(string Path, object Value, Predicate<ConfigReader> AppliesTo);
}
