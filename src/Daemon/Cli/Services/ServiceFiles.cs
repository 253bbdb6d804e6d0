using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Services;

/// <summary>Loads service definitions from configuration files. Other settings in the files are validated and then ignored.</summary>
internal static class ServiceFiles
{
    /// <summary>Loads files and directories with dev mode defaults, so that they do not have to specify a data directory.</summary>
    /// <param name="outcome">What the command does with the services, such as "registered".</param>
    /// <exception cref="ConfigException">A file is unreadable or invalid, or no service was found because a file was skipped.</exception>
    public static IReadOnlyList<ServiceDefinition> Load(IReadOnlyList<string> paths, string outcome, CommandContext context)
    {
        ConfigEnvironment environment = ConfigEnvironment.ForHost();
        var input = new ConfigInput(new ConfigObject(), paths, Format: null, [], Dev: true, DefinitionsOnly: true);
        LoadedConfig loaded = Load(input, environment);
        foreach (string warning in loaded.Warnings) context.Error.WriteLine(warning);
        if (loaded.Config.CheckDefinitions.Count > 0) context.Error.WriteLine("This command ignores checks outside a \"service\" block.");
        if (loaded.Config.ServiceDefinitions.Count > 0) return loaded.Config.ServiceDefinitions;
        if (paths.FirstOrDefault(static path => !Directory.Exists(path) && Path.GetExtension(path) is not (".hcl" or ".json")) is { } file)
            throw new ConfigException($"nothing was {outcome}, because {file} was skipped: its name must end in .hcl or .json");
        // A program may generate an empty list, which Consul accepts.
        context.Error.WriteLine($"No service is defined in the given files, so nothing was {outcome}.");
        return [];
    }

    private static LoadedConfig Load(ConfigInput input, ConfigEnvironment environment)
    {
        try
        {
            return ConfigLoader.Load(input, environment);
        }
        catch (ConfigException ex) when (ex.Message.Contains("invalid config key name ", StringComparison.OrdinalIgnoreCase))
        {
            throw new ConfigException($"{ex.Message.TrimEnd()}\nUnlike in the HTTP API, put the fields into a \"service\" block.", ex);
        }
    }
}
