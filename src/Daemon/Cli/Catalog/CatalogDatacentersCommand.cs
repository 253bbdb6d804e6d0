using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Catalog;

/// <summary><c>consul catalog datacenters</c>: lists the known datacenters, nearest first.</summary>
internal sealed class CatalogDatacentersCommand() : ClientCommand(ClientFlagSets.Server)
{
    public override string Name => "catalog datacenters";

    public override string Synopsis => "Prints the names of the federated datacenters";

    protected override string Usage => """
        Usage: consul-fast catalog datacenters [options]

          Prints one name per line, nearest first: the agent's datacenter, and those
          that its servers know through WAN federation. Cluster peers are in "peering
          list" instead.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } problem) return context.Fail(problem);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.GetAsync("/v1/catalog/datacenters");
        if (!reply.TryRead(ReadNames, out string[]? names, out string error)) return context.Fail($"Error listing datacenters: {error}");
        foreach (string name in names) context.Out.WriteLine(TerminalText.Escape(name));
        return ExitCode.Success;
    }

    private static string[] ReadNames(JsonElement root) => [.. root.Items().Select(static name => name.Text())];
}
