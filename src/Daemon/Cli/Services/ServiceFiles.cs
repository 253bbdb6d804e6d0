using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Services;

/// <summary>Loads service definitions from configuration files. Other settings in the files are validated and then ignored.</summary>
internal static class ServiceFiles
{
    /// <summary>Loads files and directories with dev mode defaults, so that they do not have to specify a data directory.</summary>
    /// <exception cref="ConfigException">A file is unreadable or invalid.</exception>
    public static IReadOnlyList<ServiceDefinition> Load(IReadOnlyList<string> paths, CommandContext context)
    {
        ConfigEnvironment environment = ConfigEnvironment.ForHost();
        var input = new ConfigInput(new ConfigObject(), paths, Format: null, [], Dev: true, DefinitionsOnly: true);
        LoadedConfig loaded = ConfigLoader.Load(input, environment);
        foreach (string warning in loaded.Warnings) context.Error.WriteLine(warning);
        return loaded.Config.ServiceDefinitions;
    }
}
