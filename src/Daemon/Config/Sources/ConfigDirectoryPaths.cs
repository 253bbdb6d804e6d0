namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>
/// Resolves paths that start with <c>${config_dir}/</c> against the directory of their configuration file, so that the directory can be
/// moved. As in Consul, other relative paths are resolved against the working directory.
/// </summary>
internal static class ConfigDirectoryPaths
{
    public const string Prefix = "${config_dir}/";

    private static readonly string[] s_pathKeySuffixes = ["_file", "_dir", "path"];

    /// <summary>Replaces the prefix in the path settings of a block and its nested blocks.</summary>
    public static void Resolve(ConfigObject block, string file)
    {
        foreach ((string key, object? value) in block.Pairs.ToArray())
        {
            if (value is ConfigObject nested) Resolve(nested, file);
            else if (value is string path && path.StartsWith(Prefix, StringComparison.Ordinal) && IsPathKey(key))
                block[key] = Path.Join(Path.GetDirectoryName(Path.GetFullPath(file)), path[Prefix.Length..]);
        }
    }

    public static bool IsPathKey(string key) =>
        key == "restore" || Array.Exists(s_pathKeySuffixes, suffix => key.EndsWith(suffix, StringComparison.Ordinal));
}
