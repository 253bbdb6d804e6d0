using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>
/// Validates settings from newer Consul versions even if they have no effect here, so that a typo is caught before a migration back to
/// Consul.
/// </summary>
internal static class LaterSettings
{
    private const int SegmentMegabytesMax = 1024;

    private static readonly string[] s_otherCatalog = ["resource-apis", "v2tenancy", "hcp-v2-resource-apis"];

    private static readonly (string Key, TimeSpan Least)[] s_durations =
    [
        ("limits.rpc_client_timeout", TimeSpan.Zero), ("raft_logstore.verification.interval", TimeSpan.Zero),
        ("performance.grpc_keepalive_interval", TimeSpan.FromSeconds(1)), ("performance.grpc_keepalive_timeout", TimeSpan.FromSeconds(1)),
        ("server_rejoin_age_max", TimeSpan.FromHours(6)),
        ("http_config.read_header_timeout", TimeSpan.FromSeconds(1)), ("http_config.idle_timeout", TimeSpan.FromSeconds(10)),
    ];

    /// <summary>Reads a duration that has a minimum. Returns null if it is unset or invalid; <see cref="Check"/> warns then.</summary>
    public static TimeSpan? ReadDuration(ConfigReader reader, string key)
    {
        if (!GoDuration.TryParse(reader.Text(key), out long nanoseconds, out _)) return null;
        TimeSpan value = GoDuration.ToTimeSpan(nanoseconds);
        return value >= Array.Find(s_durations, each => each.Key == key).Least ? value : null;
    }

    /// <exception cref="ConfigException">A value is invalid; the message says why.</exception>
    public static void Check(ConfigReader reader)
    {
        foreach (string experiment in reader.Strings("experiments").Where(s_otherCatalog.Contains))
        {
            throw new ConfigException(
                $"experiments: \"{experiment}\" (the v2 catalog) is not supported; remove it to use the normal catalog");
        }

        string mode = reader.Text("limits.request_limits.mode");
        if (mode is not ("" or "disabled" or "permissive" or "enforcing" or "enforce"))
            throw new ConfigException($"limits.request_limits.mode: invalid mode: \"{mode}\"");
        if (reader.Text("raft_logstore.backend") is not ("" or "boltdb" or "wal"))
            throw new ConfigException("raft_logstore.backend must be one of 'boltdb' or 'wal'");
        const string Segment = "raft_logstore.wal.segment_size_mb";
        int segment = reader.Int(Segment);
        if (segment < 1) throw new ConfigException($"{Segment} cannot be less than 1MB");
        if (segment > SegmentMegabytesMax) throw new ConfigException($"{Segment} cannot be greater than {SegmentMegabytesMax} (1GiB)");
        if (reader.Text("locality.zone").Length > 0 && reader.Text("locality.region").Length == 0)
            throw new ConfigException("locality is invalid: zone cannot be set without region");
        // Ignoring another range would give services addresses that their hosts do not redirect to the proxy.
        if (reader.Text("connect.virtual_ip_cidr_v4") is not ("" or Unsupported.VirtualIpRange))
            throw new ConfigException($"connect.virtual_ip_cidr_v4 is {Unsupported.OtherVirtualIps}");
        // Only warn: agents with such files must keep starting.
        foreach ((string key, TimeSpan least) in s_durations.Where(each => reader.Has(each.Key)))
        {
            if (ReadDuration(reader, key) is null)
            {
                reader.Ignore(
                    key,
                    $"{key}: {GoText.Quote(reader.Text(key))} is not a duration of at least {GoDuration.Format(least)}, and is ignored");
            }
        }
    }
}
