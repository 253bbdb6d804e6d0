using System.Text.RegularExpressions;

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

    /// <summary>Replaces the binary's name in the commands of a help text. Paths and the systemd unit name are not changed.</summary>
    public static string Substitute(string help, string name) => name == Default ? help : CommandWord().Replace(help, name);

    [GeneratedRegex("""(?<=Usage: |\$ |\$\(|&& |["'])consul-fast(?= )""")]
    private static partial Regex CommandWord();
}
