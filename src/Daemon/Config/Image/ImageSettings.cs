using System.Net.NetworkInformation;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Config.Templates;

namespace Consul.Fast.Daemon.Config.Image;

/// <summary>Supplies the addresses and the data directory, which HashiCorp's image passes as flags.</summary>
internal sealed class ImageSettings(ImageVariables variables, ConfigEnvironment environment, List<string> warnings)
{
    private const string DataDirKey = "data_dir";

    private const string DevModeWarning = "dev mode stores nothing, not even on a volume. "
        + "To store data, give the container a command such as: agent -server -bootstrap-expect=1";

    /// <summary>Whether <see cref="AppendTo"/> has found no source with a data directory, and has added the image's.</summary>
    private bool _usesDefaultDirectory;

    /// <summary>The settings that <see cref="AppendTo"/> has overruled.</summary>
    public List<string> Ignored { get; } = [];

    /// <param name="layers">All other sources, in ascending order of precedence.</param>
    /// <exception cref="ConfigException">An interface has no IPv4 address.</exception>
    public void AppendTo(List<ConfigLayer> layers, bool devMode)
    {
        AppendAddress(layers, "bind_addr", ImageVariables.Bind, ImageVariables.BindInterface);
        AppendAddress(layers, "client_addr", ImageVariables.Client, ImageVariables.ClientInterface);
        if (devMode) warnings.Add(DevModeWarning);
        else AppendDataDirectory(layers);
    }

    /// <summary>Returns whether <see cref="AppendTo"/> would have selected another data directory with one more file.</summary>
    public bool WouldMoveDataDirectory(ConfigLayer file) =>
        _usesDefaultDirectory && file.Sets(DataDirKey) && !YieldsToVolume(file)
        && ImageFiles.ResolveLinks(GetDataDirectory(file)) != ImageFiles.ResolveLinks(variables.DataDirectory);

    private static string GetDataDirectory(ConfigLayer layer) => (string)layer.Values[DataDirKey]!;

    private static ConfigLayer CreateLayer(string origin, string key, string value) =>
        new(ConfigLayerKind.Variables, origin, new ConfigObject { [key] = value });

    private void AppendAddress(List<ConfigLayer> layers, string key, string flagVariable, string interfaceVariable)
    {
        bool isOverridden = layers.Exists(layer => layer.Kind is not (ConfigLayerKind.File or ConfigLayerKind.Servers) && layer.Sets(key));
        if (isOverridden) return;
        string origin = EnvironmentSource.Describe(flagVariable);
        if (variables.FindFlagValue(flagVariable) is { } address)
        {
            layers.Add(CreateLayer(origin, key, address));
            return;
        }

        if (variables.Find(flagVariable) is not null)
        {
            Ignored.Add(origin);
            warnings.Add($"{origin}: ignored, because its value must be one flag: {ImageVariables.GetFlag(flagVariable)}=ADDRESS");
        }

        AppendInterfaceAddress(layers, key, interfaceVariable);
    }

    private void AppendInterfaceAddress(List<ConfigLayer> layers, string key, string variable)
    {
        if (variables.Find(variable) is not { } name) return;
        string origin = EnvironmentSource.Describe(variable);
        try
        {
            InterfaceAddress[] addresses = [.. environment.Interfaces.List().Where(static each => each.IsIPv4)];
            InterfaceAddress found = Array.Find(addresses, each => each.Name == name) ?? throw new ConfigException(
                $"{origin}: interface \"{name}\" does not exist or has no IPv4 address; use one of: "
                + string.Join(", ", addresses.Select(static each => each.Name).Distinct()));
            layers.Add(CreateLayer(origin, key, found.Address.ToString()));
        }
        catch (NetworkInformationException ex)
        {
            throw new ConfigException($"{origin}: cannot list the interfaces: {ex.Message}", ex);
        }
    }

    private void AppendDataDirectory(List<ConfigLayer> layers)
    {
        ConfigLayer? last = layers.FindLast(static layer => layer.Sets(DataDirKey));
        _usesDefaultDirectory = last is null;
        // Images before 0.3.0 read only the sources that the operator names, so the other sources must not move that directory.
        ConfigLayer? named = layers.FindLast(static layer => layer.Sets(DataDirKey) && !layer.IsImplicit);
        ConfigLayer selected = named is not null && !YieldsToVolume(named) ? named
            : last is not null && !YieldsToVolume(last) ? last
            : CreateLayer("the container image", DataDirKey, variables.DataDirectory);
        string directory = GetDataDirectory(selected);
        if (last is null || GetDataDirectory(last) != directory)
        {
            layers.Add(CreateLayer(selected.Origin, DataDirKey, directory));
            if (last is not null)
            {
                Ignored.Add($"data_dir in {last.Origin}");
                warnings.Add($"data_dir in {last.Origin} is ignored: using \"{directory}\" from {selected.Origin}");
            }
        }

        bool isServer = layers.FindLast(static layer => layer.Sets("server"))?.Values["server"] is true;
        if (isServer && !environment.IsOnVolume(directory))
            warnings.Add($"data_dir \"{directory}\" is not on a volume, so this server's data is lost with its container: mount one there");
    }

    /// <summary>
    /// HashiCorp's image overrides the value in files, so files for it often name a directory outside the data volume. It leaves the files
    /// of <c>consul agent</c> alone, whose containers may share one mount at <c>/consul</c>.
    /// </summary>
    private bool YieldsToVolume(ConfigLayer layer) =>
        layer.Kind == ConfigLayerKind.File && (layer.IsImplicit || !variables.IsRunAsConsul)
        && environment.IsOnVolume(variables.DataDirectory) && IsReplaceable(GetDataDirectory(layer));

    /// <summary>Every agent creates <c>serf</c>, so a directory without it holds no state.</summary>
    private bool IsReplaceable(string directory) => !environment.IsOnVolume(directory) && !Path.Exists(Path.Combine(directory, "serf"));
}
