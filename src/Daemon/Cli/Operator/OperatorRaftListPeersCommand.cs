using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Operator;

/// <summary><c>consul operator raft list-peers</c>: lists the servers in the Raft configuration.</summary>
internal sealed class OperatorRaftListPeersCommand : OperatorCommand
{
    public override string Name => "operator raft list-peers";

    public override string Synopsis => "Lists the servers that take part in Raft";

    protected override StrayArguments StrayArguments => StrayArguments.Warn;

    protected override string Usage => """
        Usage: consul-fast operator raft list-peers [options]

          Prints each Raft member's name, ID, address and role, and whether it votes.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.GetAsync("/v1/operator/raft/configuration", new QueryText().AddIf(Shared.Stale, "stale"));
        if (!reply.TryRead(Rows, out List<string[]>? rows, out string error))
        {
            return context.Fail($"Error getting peers: Failed to retrieve raft configuration: {error}");
        }

        context.Out.WriteLine(TextTable.Columns(rows));
        return ExitCode.Success;
    }

    /// <summary>Returns the table. Only servers of newer versions report log indexes and state levels.</summary>
    private static List<string[]> Rows(JsonElement root)
    {
        JsonElement[] servers = [.. root.Items("Servers")];
        string[] header = ["Node", "ID", "Address", "State", "Voter", "RaftProtocol"];
        ulong leader = servers.Where(static server => server.Flag("Leader")).Select(LastIndex).FirstOrDefault();
        List<string[]> rows = leader == 0
            ? [header, .. servers.Select(Row)]
            : [[.. header, "Commit Index", "Trails Leader By"], .. servers.Select(server => RowWithProgress(server, leader))];
        if (root.Field("StateLevel").ValueKind != JsonValueKind.Number) return rows;
        IEnumerable<string> levels = servers.Select(server => $"{root.Number("StateLevel")} (max {server.Number("MaxStateLevel")})");
        return [.. rows.Zip(levels.Prepend("State Level"), static (row, level) => (string[])[.. row, level])];
    }

    private static ulong LastIndex(JsonElement server) => server.Number("LastIndex");

    private static string[] RowWithProgress(JsonElement server, ulong leader)
    {
        // The servers are not sampled at the same instant, so a follower can appear to be ahead.
        ulong behind = leader - Math.Min(leader, LastIndex(server));
        return [.. Row(server), $"{LastIndex(server)}", server.Flag("Leader") ? "-" : behind == 1 ? "1 commit" : $"{behind} commits"];
    }

    private static string[] Row(JsonElement server) =>
    [
        server.Text("Node"),
        server.Text("ID"),
        server.Text("Address"),
        server.Flag("Leader") ? "leader" : server.Flag("ReadReplica") ? "read-replica" : "follower",
        server.Flag("Voter") ? "true" : "false",
        server.Text("ProtocolVersion") is { Length: > 0 } version ? version : "<=1",
    ];
}
