using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.Image;

/// <summary>Adds an image's configuration directory and <c>CONSUL_LOCAL_CONFIG</c> to the files that the operator names.</summary>
internal sealed class ImageFiles(ImageVariables variables, List<string> warnings)
{
    /// <summary>The file in the directory to which HashiCorp's image writes the variable.</summary>
    private const string LocalName = "local.json";

    private readonly string _directory = variables.ConfigDirectory;
    private readonly string _realDirectory = ResolveLinks(variables.ConfigDirectory);
    private readonly string? _localConfig = variables.Find(ImageVariables.LocalConfig);

    /// <summary>The configuration files of the directory that <see cref="Read"/> has not loaded.</summary>
    public IReadOnlyList<string> Omitted { get; private set; } = [];

    /// <summary>Replaces <see cref="FileSource.Read"/> in an image. Adds no file twice, which would duplicate its list entries.</summary>
    /// <exception cref="ConfigException">A source cannot be read or is not a valid configuration.</exception>
    public List<ConfigLayer> Read(string[] paths, string format, Action<string> skip)
    {
        // The other files may be those of other containers, and HashiCorp's image does not load them for such a command.
        bool selectsFiles = variables.IsRunAsConsul && Array.Exists(paths, IsBelowDirectory);
        // A command for HashiCorp's image may name the variable's file.
        paths = Array.FindAll(paths, path => _localConfig is null || !IsLocalFile(path) || File.Exists(path));
        List<ConfigLayer> layers = [.. FileSource.Read(paths, format, skip)];
        bool isNamed = Array.Exists(paths, path => ResolveLinks(path) == _realDirectory);
        // The format of the named files says nothing about the directory, which may also hold certificates.
        if (!isNamed && !selectsFiles && HasDirectory())
            layers.InsertRange(0, ReadDirectory(layers, paths.Length == 0 ? format : "", skip));
        if (!isNamed && selectsFiles) ReportOmittedFiles(layers);
        if (_localConfig is not null) InsertLocalConfig(layers, _localConfig, isNamed);
        return layers;
    }

    /// <summary>Returns a path for comparisons. A link that leads nowhere is an error only if the agent opens it.</summary>
    public static string ResolveLinks(string path)
    {
        try
        {
            return SymbolicLinks.Resolve(path);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            return Path.GetFullPath(path);
        }
    }

    private ConfigLayer[] ReadDirectory(List<ConfigLayer> named, string format, Action<string> skip)
    {
        HashSet<string> loaded = [.. named.Select(static layer => ResolveLinks(layer.FilePath))];
        ConfigLayer[] added =
        [
            .. FileSource.Read([_directory], format, skip, exclude: file => loaded.Contains(ResolveLinks(file)))
                .Select(static layer => layer with { IsImplicit = true }),
        ];
        if (added.Length > 0 && named.Exists(layer => IsInDirectory(layer.FilePath)))
        {
            warnings.Add($"only some files of {_directory} are named, but the image loads the others too: "
                + string.Join(", ", added.Select(static layer => Path.GetFileName(layer.FilePath))));
        }

        return added;
    }

    private void ReportOmittedFiles(List<ConfigLayer> named)
    {
        HashSet<string> loaded = [.. named.Select(static layer => ResolveLinks(layer.FilePath))];
        try
        {
            Omitted =
            [
                .. Directory.EnumerateFiles(_directory)
                    .Where(file => Path.GetExtension(file) is ".json" or ".hcl" && !loaded.Contains(ResolveLinks(file)))
                    .Order(StringComparer.Ordinal),
            ];
            string names = string.Join(", ", Omitted.Select(Path.GetFileName));
            if (Omitted.Count > 0) warnings.Add($"\"consul agent\" loads only the files of {_directory} that it names, and not: {names}");
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            warnings.Add($"cannot list the files that the command does not name: {GoErrors.File("open", _directory, ex)}");
        }
    }

    /// <summary>Inserts the variable where its file would be among the files of the directory.</summary>
    private void InsertLocalConfig(List<ConfigLayer> layers, string text, bool isDirectoryNamed)
    {
        string origin = EnvironmentSource.Describe(ImageVariables.LocalConfig);
        ConfigObject values = FileSource.ParseFragment(text, origin);
        ConfigDirectoryPaths.Resolve(values, Path.Combine(_directory, LocalName));
        // HashiCorp's image leaves the file in a mounted directory.
        int file = layers.FindIndex(layer => IsLocalFile(layer.FilePath));
        if (file >= 0 && GoValueText.Format(layers[file].Values) == GoValueText.Format(values))
        {
            layers[file] = layers[file] with { Variable = ImageVariables.LocalConfig };
            return;
        }

        if (file >= 0) warnings.Add($"{layers[file].Origin} differs from {origin}, and both are loaded: delete the file if it is outdated");
        int first = layers.FindIndex(IsSibling);
        int previous = layers.FindLastIndex(
            layer => IsSibling(layer) && string.CompareOrdinal(Path.GetFileName(layer.FilePath), LocalName) <= 0);
        layers.Insert(
            Math.Max(first, Math.Max(previous, file) + 1),
            new(ConfigLayerKind.File, origin, values) { Variable = ImageVariables.LocalConfig, IsImplicit = true });

        bool IsSibling(ConfigLayer layer) => isDirectoryNamed ? IsInDirectory(layer.FilePath) : layer.IsImplicit;
    }

    /// <summary>A directory that the user may not inspect is an error, because it could hold the ACL settings.</summary>
    private bool HasDirectory()
    {
        try
        {
            _ = File.GetAttributes(_directory);
            return true;
        }
        catch (Exception ex) when (ex is FileNotFoundException or DirectoryNotFoundException)
        {
            // A volume at /consul hides the default directory.
            return false;
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new ConfigException($"config: Open failed on {_directory}. {GoErrors.File("open", _directory, ex)}", ex);
        }
    }

    private bool IsBelowDirectory(string path) =>
        Path.GetDirectoryName(path) is { } parent && (IsInDirectory(path) || (parent.Length > 0 && IsBelowDirectory(parent)));

    private bool IsLocalFile(string path) => Path.GetFileName(path) == LocalName && IsInDirectory(path);

    private bool IsInDirectory(string file) =>
        Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(file))) is { } parent
        && ResolveLinks(parent) == _realDirectory;
}
