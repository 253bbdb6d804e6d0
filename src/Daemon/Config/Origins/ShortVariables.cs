using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Image;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Origins;

/// <summary>
/// Finds the variables that name a setting without <c>FAST_</c>, such as <c>CONSUL_ACL_ENABLED</c>. They never apply, because start scripts
/// build flags and files from them. For the same reason, a variable is reported only if its setting has not arrived in another way.
/// </summary>
internal static class ShortVariables
{
    /// <summary>In the container images, these have a meaning of their own.</summary>
    private static readonly string[] s_imageVariables = ["CONSUL_BIND", "CONSUL_CLIENT", "CONSUL_DATA_DIR"];

    public static IEnumerable<NearMiss> Find(IReadOnlyDictionary<string, string> variables, ConfigObject merged, bool devMode)
    {
        bool isImage = new ImageVariables(variables).IsImage;
        foreach ((string name, string value) in variables.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
        {
            if (isImage && s_imageVariables.Contains(name)) continue;
            if (SettingText.Unwrap(value) is not { Length: > 0 } text || ServiceLinks.Matches(name, text)) continue;
            if (VariableNames.ResolveWithoutFast(name) is not { } path || !IsAgentSetting(path)) continue;
            if (IsInEffect(path, text, merged, devMode)) continue;
            string fullName = EnvironmentSource.Prefix + name[VariableNames.ConsulPrefix.Length..];
            yield return new(EnvironmentSource.Describe(name), $"to set {path}, use {fullName}");
        }
    }

    /// <summary>Applications commonly describe themselves with variables such as <c>CONSUL_SERVICE_NAME</c>.</summary>
    private static bool IsAgentSetting(SettingPath path) =>
        path.Node.Key.Effect is KeyEffect.Effective or KeyEffect.MissingGuard
        && path.Segments[0] is not ("service" or "services" or "check" or "checks");

    private static bool IsInEffect(SettingPath path, string text, ConfigObject merged, bool devMode)
    {
        ConfigKey key = path.Node.Key;
        object[] values = [.. GetEquivalentPaths(path).Select(segments => GetValue(merged, segments)).OfType<object>()];
        object? fallback = key.GetDefault(devMode, server: merged["server"] is true);
        if (FlagParsers.TryParseBool(text, out bool flag))
        {
            if (path.Type == KeyType.Bool) return values.DefaultIfEmpty(fallback ?? false).Contains(flag);
            if (!flag) return true;
        }

        return values.Length > 0 || text == GoValueText.Format(fallback) || UnusedInput.GetStrings(merged).Contains(text);
    }

    /// <summary>Returns the setting's own path, its older and newer names, and the keys that imply it.</summary>
    private static IEnumerable<string[]> GetEquivalentPaths(SettingPath path)
    {
        ConfigKey key = path.Node.Key;
        string[] names = key.Replaces ?? [key.LegacyOf ?? key.Path];
        IEnumerable<string> legacy = KeyTable.All().Where(other => names.Contains(other.LegacyOf)).Select(static other => other.Path);
        string[] listeners = key.Path == "verify_incoming" ? ["verify_incoming_rpc", "verify_incoming_https"] : [];
        return names.Concat(legacy).Concat(listeners).Select(ConfigKey.Segments).Append(path.Segments);
    }

    private static object? GetValue(ConfigObject merged, string[] segments) =>
        segments.Aggregate((object?)merged, static (value, name) => (value as ConfigObject)?[name]);
}
