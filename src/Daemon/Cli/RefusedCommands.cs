using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli;

/// <summary>Commands of newer Consul versions for what is not here, with what to use instead.</summary>
internal static class RefusedCommands
{
    /// <summary>Why a command line is refused; null for all others.</summary>
    public static string? Reason(string[] arguments) => arguments switch
    {
        ["peering", ..] => Unsupported.PeeringCall,
        ["resource", ..] => Unsupported.OtherCatalog,
        ["services", "export" or "exported-services", ..] =>
            "Exported services are not supported: they need cluster peering or partitions.",
        _ => null,
    };
}
