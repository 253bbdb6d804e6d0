using Consul.Fast.Daemon.Pools;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>Runs this binary again as an agent, without the settings of the user's real agents.</summary>
internal static class DemoLauncher
{
    /// <summary>The words that run this binary: its path, or <c>dotnet</c> and the assembly's path.</summary>
    public static string[] GetProgram()
    {
        string path = Environment.ProcessPath ?? throw new CommandException("cannot find the path of this binary");
        return Path.GetFileNameWithoutExtension(path) == "dotnet" ? [path, Environment.GetCommandLineArgs()[0]] : [path];
    }

    /// <exception cref="CommandException">The process cannot be created.</exception>
    public static SpawnedProcess Start(string configFile, string dataDirectory)
    {
        var launch = new ProcessLaunch([.. GetProgram(), "agent", $"-config-file={configFile}", $"-data-dir={dataDirectory}"])
        {
            HoldsInputOpen = true,
            Output = ProcessOutputMode.Merged,
            OmittedVariables = [.. Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(IsAgentSetting)],
        };
        return CurrentPlatform.Processes.Start(launch, out string error) ?? throw new CommandException($"cannot start an agent: {error}");
    }

    private static bool IsAgentSetting(string name) => name is SystemdNotifier.Variable or "RUNTIME_DIRECTORY"
        || (name.StartsWith("CONSUL_", StringComparison.OrdinalIgnoreCase) && name != CurrentPlatform.Variable);
}
