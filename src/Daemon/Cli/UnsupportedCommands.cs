using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli;

/// <summary>Commands from newer Consul versions whose features are unsupported, with messages that suggest alternatives.</summary>
internal static class UnsupportedCommands
{
    /// <summary>Returns the error message for an unsupported command, or null for any other command.</summary>
    public static string? Reason(string[] arguments) => arguments switch
    {
        ["peering", ..] => Unsupported.PeeringCall,
        ["resource", ..] => Unsupported.OtherCatalog,
        ["services", "export" or "exported-services", ..] =>
            "Exported services are not supported: they need cluster peering or partitions.",
        _ => null,
    };
}
