using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Catalog;

/// <summary><c>consul catalog nodes</c>: lists all nodes, or the nodes that provide a service.</summary>
internal sealed class CatalogNodesCommand : ClientCommand
{
    private readonly Flag<bool> _detailed;
    private readonly Flag<string> _filter;
    private readonly Flag<string> _near;
    private readonly Flag<SortedDictionary<string, string>> _nodeMeta;
    private readonly Flag<string> _service;

    public CatalogNodesCommand()
        : base(ClientFlagSets.Server)
    {
        _detailed = Flags.Bool("detailed", "Prints whole IDs, and adds columns for tagged addresses and metadata.");
        _filter = Flags.String("filter", "Keeps only the rows that satisfy this filter `expression`.");
        _near = Flags.String("near",
            "Puts the nodes closest to the node of this `name` first, by network coordinates. _agent means the agent's own node.");
        _nodeMeta = Flags.Map("node-meta", "Keeps only nodes with this `key=value` in their metadata. Repeat it to require several pairs.");
        _service = Flags.String("service",
            "Prints the node of each instance of the service with this `id or name`. An instance's own ID does not match.");
    }

    public override string Name => "catalog nodes";

    public override string Synopsis => "Prints a table of the catalog's nodes";

    protected override string Usage => """
        Usage: consul-fast catalog nodes [options]

          Prints the name, ID, address and datacenter of each node that the token may
          read, whatever its health. Unlike "members", it reads the servers' catalog,
          which also has nodes without an agent.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } problem) return context.Fail(problem);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        bool ofService = _service.Value.Length > 0;
        string path = ofService ? "/v1/catalog/service/" + QueryText.EscapePath(_service.Value) : "/v1/catalog/nodes";
        Reply reply = await client.GetAsync(path, Query());
        if (!reply.TryRead(root => Rows(root, ofService ? "NodeMeta" : "Meta"), out List<string[]>? rows, out string error))
        {
            return context.Fail($"Error listing nodes{(ofService ? " for service" : "")}: {error}");
        }

        if (rows.Count == 1) context.Error.WriteLine("No nodes match the given query - try expanding your search.");
        else context.Out.WriteLine(TextTable.Columns(rows));
        if (rows.Count == 1) AclHint.Write(context, reply, ofService ? "node:read and service:read" : "node:read");
        return ExitCode.Success;
    }

    private QueryText Query()
    {
        var query = new QueryText().AddIf(Shared.Stale, "stale")
            .AddIf(_near.Value.Length > 0, "near", _near.Value)
            .AddIf(_filter.Value.Length > 0, "filter", _filter.Value);
        foreach ((string key, string value) in _nodeMeta.Value) query.Add("node-meta", $"{key}:{value}");
        return query;
    }

    /// <summary>Returns a header row and one row per node.</summary>
    private List<string[]> Rows(JsonElement nodes, string metaField)
    {
        List<string[]> rows = [["Node", "ID", "Address", "DC"]];
        if (_detailed.Value) rows[0] = [.. rows[0], "TaggedAddresses", "Meta"];
        foreach (JsonElement node in nodes.Items())
        {
            string[] row = [node.Text("Node"), node.Text("ID"), node.Text("Address"), node.Text("Datacenter")];
            if (_detailed.Value) row = [.. row, node.Pairs("TaggedAddresses"), node.Pairs(metaField)];
            else row[1] = row[1].Split('-')[0];
            rows.Add(row);
        }

        return rows;
    }
}
