using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Peering;

/// <summary><c>consul peering list</c>: prints all peerings with their states.</summary>
internal sealed class PeeringListCommand() : PeeringCommand(hasName: false, hasFormat: true)
{
    public override string Name => "peering list";

    public override string Synopsis => "Lists the peerings";

    protected override string Usage => """
        Usage: consul-fast peering list [options]

          Lists the peerings with their states and their numbers of services. To see why
          one is not ACTIVE, run "consul-fast doctor -only=peering".

              $ consul-fast peering list
        """;

    protected override async Task<int> RunAsync(ConsulClient client, CommandContext context)
    {
        Reply reply = await client.GetAsync("/v1/peerings");
        if (!reply.TryRead(root => IsJson ? FormatCompact(root) : FormatTable([.. root.Items()]), out string? text, out string error))
            return context.Fail($"Error listing peerings: {error}");
        context.Out.WriteLine(text);
        return ExitCode.Success;
    }

    private static string FormatTable(JsonElement[] peerings) => peerings.Length == 0
        ? "There are no peering connections."
        : TextTable.Columns([["Name", "State", "Imported Svcs", "Exported Svcs", "Meta"], .. peerings.Select(FormatRow)]);

    private static string[] FormatRow(JsonElement peering) =>
    [
        peering.Text("Name"),
        peering.Text("State"),
        $"{peering.Field("StreamStatus").Items("ImportedServices").Count()}",
        $"{peering.Field("StreamStatus").Items("ExportedServices").Count()}",
        peering.Pairs("Meta", ","),
    ];
}
