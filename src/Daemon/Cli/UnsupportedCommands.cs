using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli;

/// <summary>Commands from newer Consul versions whose features are unsupported, with messages that suggest alternatives.</summary>
internal static class UnsupportedCommands
{
    /// <summary>Returns the error message for an unsupported command, or null for any other command.</summary>
    public static string? Reason(string[] arguments) => arguments switch
    {
        ["resource", ..] => Unsupported.OtherCatalog,
        _ => null,
    };
}
