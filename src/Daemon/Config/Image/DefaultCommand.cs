using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Image;

/// <summary>
/// The command of a container that names none: <c>agent -dev -client=0.0.0.0</c>, as in HashiCorp's image. Flags override all other
/// sources, so these two are passed only if no source contradicts them. A reload does not repeat that decision.
/// </summary>
internal static class DefaultCommand
{
    /// <summary>The <c>CMD</c> of both images.</summary>
    public const string Name = "default-agent";

    private const string Agent = "agent";
    private const string DataDirKey = "data_dir";

    private const string IsolationRemedy = """
        The agent would have no leader until it is joined: it has no stored state, and no setting to bootstrap or join. Set one of these:
            CONSUL_FAST_DEV=true                                    a development agent, which stores nothing
            CONSUL_FAST_SERVER=true CONSUL_FAST_BOOTSTRAP_EXPECT=1  a single server
            CONSUL_FAST_RETRY_JOIN=ADDRESS                          a member of a cluster
            CONSUL_FAST_DEV=false                                   an agent that waits to be joined
        """;

    /// <summary>The keys that ask for stored data or for a cluster.</summary>
    private static readonly string[] s_clusterKeys = ["bootstrap", "bootstrap_expect", DataDirKey, "retry_join", "start_join"];

    /// <summary>Every agent creates the first of these. A restored data directory may have only a server's.</summary>
    private static readonly string[] s_stateDirectories = ["serf", "raft", "raft-fast"];

    /// <summary>Returns the command line that <see cref="Name"/> stands for.</summary>
    /// <param name="flags">The arguments that follow the name.</param>
    /// <param name="notice">Receives the reason for a start without <c>-dev</c>.</param>
    /// <exception cref="ConfigException">The agent would never have a leader.</exception>
    public static string[] Resolve(ConfigEnvironment environment, string[] flags, Action<string> notice)
    {
        var source = new EnvironmentSource(environment.Variables);
        var image = new ImageVariables(environment.Variables) { IsRunAsConsul = environment.IsRunAsConsul };
        string? setting;
        bool isIsolated;
        try
        {
            bool? dev = source.Dev();
            if (dev == false) return [Agent, .. flags];
            List<ConfigLayer> layers = ReadLayers(source, image);
            setting = dev is null ? layers.Select(FindContradiction).LastOrDefault(static found => found is not null) : null;
            if (setting is null)
            {
                bool hasAddress = layers.Exists(static layer => layer.Sets("client_addr")) || image.SetsClientAddress;
                return hasAddress ? [Agent, "-dev", .. flags] : [Agent, "-dev", "-client=0.0.0.0", .. flags];
            }

            isIsolated = flags.Length == 0 && IsIsolated(layers, image, environment);
        }
        catch (ConfigException)
        {
            // The agent reads the same sources, and reports the error.
            return [Agent, .. flags];
        }

        if (isIsolated) throw new ConfigException($"the container runs no development agent, because of {setting}.\n{IsolationRemedy}");
        notice($"==> Running \"agent\" without the image's default flags -dev and -client, because of {setting}");
        return [Agent, .. flags];
    }

    /// <summary>Returns whether the sources have a data directory, but neither it nor a setting leads to a cluster.</summary>
    private static bool IsIsolated(List<ConfigLayer> layers, ImageVariables image, ConfigEnvironment environment)
    {
        if (!layers.Exists(static layer => layer.Sets(DataDirKey))) return false;
        if (image.IsImage) new ImageSettings(image, environment, []).AppendTo(layers, devMode: false);
        ConfigObject merged = SourceMerger.Merge(layers);
        return !s_clusterKeys.Any(key => key != DataDirKey && IsEnabled(merged[key]))
            && (merged["auto_config"] as ConfigObject)?["enabled"] is not true
            && !s_stateDirectories.Any(name => Path.Exists(Path.Combine((string)merged[DataDirKey]!, name)));
    }

    private static bool IsEnabled(object? value) => value is not (null or "" or false or 0L or List<object?> { Count: 0 });

    private static List<ConfigLayer> ReadLayers(EnvironmentSource source, ImageVariables image)
    {
        string[] paths = [.. source.ConfigFiles()];
        string format = source.Format() ?? "";
        Action<string> skip = static _ => { };
        List<ConfigLayer> layers =
        [
            .. image.IsImage ? new ImageFiles(image, []).Read(paths, format, skip) : FileSource.Read(paths, format, skip),
            source.Read(),
        ];
        if (source.Hcl() is { } hcl) layers.Add(hcl);
        return layers;
    }

    private static string? FindContradiction(ConfigLayer layer)
    {
        // A development agent is a server too. In HashiCorp's image, a file that says only that much yields a working agent.
        bool selectsRole = layer.Values["server"] is bool isServer && (!isServer || layer.Kind != ConfigLayerKind.File);
        string? key = selectsRole ? "server"
            : Array.Find(s_clusterKeys, name => IsEnabled(layer.Values[name]));
        return key is null ? null : $"{key} in {layer.Origin}";
    }
}
