using Consul.Fast.Daemon.Config.Build;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Origins;

/// <summary>Finds input that the agent accepts but ignores, for <c>-strict</c> and <c>doctor</c>.</summary>
internal static class UnusedInput
{
    /// <summary>Returns the obsolete and fixed keys that the operator has set, except those that state what the agent does.</summary>
    public static IEnumerable<string> FindKeys(ConfigObject merged, List<ConfigLayer> layers)
    {
        return KeysByEffect.Find(merged, KeyEffect.Ignored, IsReported).Concat(KeysByEffect.Find(merged, KeyEffect.Fixed, IsReported));

        bool IsReported(ConfigKey key)
        {
            SchemaNode[] path = SchemaNode.Root.PathTo(key.Path);
            return (key.Path, merged.At(path)) is not (("partition", "default") or ("connect.virtual_ip_cidr_v4", _))
                && layers.Exists(layer => layer.Kind != ConfigLayerKind.Servers && layer.Values.At(path) is not null);
        }
    }

    /// <summary>Returns the skipped files, except certificates, empty files, and files that a setting or a variable names.</summary>
    public static IEnumerable<string> FindFiles(List<string> skipped, ConfigObject merged, List<string> valueFiles)
    {
        if (skipped.Count == 0) return [];
        HashSet<string> named = [.. GetStrings(merged).Concat(valueFiles).Select(static text => Path.GetFileName(text))];
        return skipped.Where(file => Path.GetExtension(file) is not (".pem" or ".crt" or ".key")
            && !named.Contains(Path.GetFileName(file)) && new FileInfo(file) is { Exists: true, Length: > 0 });
    }

    /// <summary>Returns the errors of <c>-strict</c>.</summary>
    public static IEnumerable<string> Describe(AgentConfig config) =>
        config.IgnoredSources.Concat(config.WithoutEffect.Select(static key => $"key {key}")).Select(static name => $"{name} is ignored");

    /// <summary>Returns all strings within a decoded value.</summary>
    public static IEnumerable<string> GetStrings(object? value) => value switch
    {
        string text => [text],
        List<object?> items => items.SelectMany(GetStrings),
        ConfigObject block => block.Pairs.SelectMany(static pair => GetStrings(pair.Value)),
        _ => [],
    };
}
