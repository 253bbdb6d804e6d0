using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Cli;

/// <summary>The name that the user runs the binary by. Texts are written for <see cref="Default"/> and adapted when printed.</summary>
internal static partial class ProgramName
{
    public const string Default = "consul-fast";

    /// <summary>The name of the binary, or of a link to it, when it is installed in place of Consul.</summary>
    public const string Consul = "consul";

    public static string GetCurrent() =>
        Path.GetFileName(Environment.GetCommandLineArgs().FirstOrDefault()) == Consul || Path.GetFileName(Environment.ProcessPath) == Consul
            ? Consul : Default;

    /// <summary>Removes the binary's name from the start of a container's command, where HashiCorp's image accepts it.</summary>
    public static string[] SkipInImage(string[] args, Func<string, string?> environment) =>
        Path.GetFileName(args.FirstOrDefault()) is Consul or Default && environment(EnvironmentSource.Image) is { Length: > 0 }
            ? args[1..] : args;

    /// <summary>Replaces the binary's name in the commands of a help text. Paths and the systemd unit name are not changed.</summary>
    public static string Substitute(string help, string name) => name == Default ? help : CommandWord().Replace(help, name);

    [GeneratedRegex("""(?<=Usage: |\$ |\$\(|&& |["'])consul-fast(?= )""")]
    private static partial Regex CommandWord();
}
