using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Peering;

/// <summary><c>consul peering exported-services</c>: prints the services that were last sent to one peer.</summary>
internal sealed class PeeringExportedServicesCommand() : PeeringCommand(hasName: true, hasFormat: true)
{
    public override string Name => "peering exported-services";

    public override string Synopsis => "Lists the services exported to a peer";

    protected override string Usage => """
        Usage: consul-fast peering exported-services [options] -name=NAME

          Lists the services that the leader has sent to a peer, one per line.

              $ consul-fast peering exported-services -name=west
        """;

    protected override Task<int> RunAsync(ConsulClient client, CommandContext context) => PrintPeeringAsync(client, context, peering =>
    {
        JsonElement names = peering.Field("StreamStatus").Field("ExportedServices");
        if (IsJson) return names.Items().Any() ? FormatCompact(names) : "[]";
        return string.Join('\n', names.Items().Select(static name => TerminalText.Escape(name.Text())));
    });
}
