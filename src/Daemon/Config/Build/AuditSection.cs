using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Reads the <c>audit</c> block, which has the form of Consul Enterprise's.</summary>
internal static class AuditSection
{
    /// <summary>Returns null if auditing is disabled.</summary>
    /// <exception cref="ConfigException">The sink is missing or unsupported.</exception>
    public static AuditConfig? Read(ConfigReader reader)
    {
        if (!reader.Flag("audit.enabled")) return null;
        if (reader.Object("audit.sink")?.Pairs.ToArray() is not [(string name, ConfigObject sink)])
            throw new ConfigException("audit.enabled requires exactly one audit.sink block");
        string prefix = $"audit.sink.{name}";
        foreach ((string key, string supported) in new[] { ("type", "file"), ("format", "json"), ("delivery_guarantee", "best-effort") })
        {
            if (sink[key] is string value && value != supported)
                throw new ConfigException($"{prefix}.{key}: {GoText.Quote(value)} is not supported; use \"{supported}\"");
        }

        if (sink["path"] is not string { Length: > 0 } path) throw new ConfigException($"{prefix}.path cannot be empty");
        var file = new LoggingConfig
        {
            File = path.EndsWith('/') ? path + "audit.json" : path,
            RotateDuration = sink["rotate_duration"] is string age
                ? GoDuration.ToTimeSpan(reader.DurationNs($"{prefix}.rotate_duration", age)) : TimeSpan.Zero,
            RotateBytes = sink["rotate_bytes"] as long? ?? 0,
            RotateMaxFiles = (int)Math.Clamp(sink["rotate_max_files"] as long? ?? 0, int.MinValue, int.MaxValue),
        };
        return new AuditConfig(file, ParseMode(prefix, sink["mode"] as string ?? "0600"));
    }

    private static UnixFileMode ParseMode(string prefix, string text) =>
        text is ([_, _, _] or ['0', _, _, _]) && text.All(static digit => digit is >= '0' and <= '7')
            ? (UnixFileMode)Convert.ToInt32(text, 8)
            : throw new ConfigException($"{prefix}.mode: {GoText.Quote(text)} is not an octal file mode such as \"0600\"");
}
