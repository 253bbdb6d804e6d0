using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Validates proxy-defaults entries.</summary>
internal static class ProxyDefaultsRules
{
    /// <returns>The error, or null.</returns>
    public static string? Check(ProxyConfigEntry entry) =>
        MetaRules.Check(entry.Meta) ?? (entry.Config is { } config ? CheckNull(config) : null)
        ?? ProxySettingsRules.Check(entry.MutualTlsMode, entry.AccessLogs, entry.EnvoyExtensions);

    /// <summary>Rejects null values: Consul servers crash when they read one from the log, and again on every restart.</summary>
    private static string? CheckNull(FreeMap config)
    {
        string key = "";
        for (var walk = new FreeMapWalk(config); walk.Next();)
        {
            key = walk.Key ?? key;
            if (walk.Part == FreeMapPart.Scalar && walk.Value is null)
                return $"Config has no value for \"{key}\": null is not allowed there, leave the key out";
        }

        return null;
    }
}
