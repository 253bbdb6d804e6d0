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

    /// <summary>The keys that ask for stored data or for a cluster.</summary>
    private static readonly string[] s_clusterKeys = ["bootstrap", "bootstrap_expect", "data_dir", "retry_join", "start_join"];

    /// <summary>Returns the arguments that <see cref="Name"/> stands for.</summary>
    /// <param name="notice">Receives the reason for a start without <c>-dev</c>.</param>
    public static string[] Resolve(IReadOnlyDictionary<string, string> variables, Action<string> notice)
    {
        var source = new EnvironmentSource(variables);
        var image = new ImageVariables(variables);
        try
        {
            bool? dev = source.Dev();
            if (dev == false) return [Agent];
            List<ConfigLayer> layers = ReadLayers(source, image);
            if (dev is null && layers.Select(FindContradiction).LastOrDefault(static found => found is not null) is { } setting)
            {
                notice($"==> Running \"agent\" without the image's default flags -dev and -client, because of {setting}");
                return [Agent];
            }

            bool hasAddress = layers.Exists(static layer => layer.Sets("client_addr")) || image.SetsClientAddress;
            return hasAddress ? [Agent, "-dev"] : [Agent, "-dev", "-client=0.0.0.0"];
        }
        catch (ConfigException)
        {
            // The agent reads the same sources, and reports the error.
            return [Agent];
        }
    }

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
            : Array.Find(s_clusterKeys, name => layer.Values[name] is not (null or "" or false or 0L or List<object?> { Count: 0 }));
        return key is null ? null : $"{key} in {layer.Origin}";
    }
}
