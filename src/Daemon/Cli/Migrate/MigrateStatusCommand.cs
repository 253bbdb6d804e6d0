using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Migrate;

/// <summary><c>consul-fast migrate status</c>: lists which agents run Consul and which run Consul.Fast.</summary>
internal sealed class MigrateStatusCommand : ClientCommand
{
    private readonly Flag<string> _format;

    public MigrateStatusCommand()
        : base(ClientFlagSets.Client) => _format = Flags.String("format", "Output format {pretty|json}", "pretty");

    public override string Name => "migrate status";

    public override string Synopsis => "Lists which agents have moved from Consul";

    protected override string Usage => """
        Usage: consul-fast migrate status [options]

          Lists the product and version of each agent in the datacenter, and suggests
          the next step of a move from Consul. It can connect to an agent of either
          product. With ACLs, the token needs node:read on all nodes and operator:read.

              $ consul-fast migrate status
              $ consul-fast migrate status -format=json

          Exits with 0 if every agent runs Consul.Fast, 2 if not, and 1 on an error.
          Agents that have left are listed but not counted.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } tooMany) return context.Fail(tooMany);
        if (_format.Value is not ("pretty" or "json")) return context.Fail($"Unknown format: {_format.Value}");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.GetAsync("/v1/agent/members");
        if (!reply.TryRead(ClusterMember.ReadAll, out ClusterMember[]? members, out string error))
            return context.Fail($"Error retrieving members: {error}");
        if (members.Length == 0) return context.Fail("ACLs hide all members. Use a token with node:read on all nodes.");
        if (!Array.Exists(members, static member => member.IsServer))
            return context.Fail("No server is visible. Either the agent has not joined its cluster, or the token lacks node:read.");

        reply = await client.GetAsync("/v1/operator/raft/configuration");
        if (!reply.TryRead(ReadRaftRoles, out Dictionary<string, string>? roles, out error))
            context.Error.WriteLine($"Warning: the Raft roles are unknown; they need a leader and operator:read. {error}");
        var progress = new MigrationProgress(members, roles);
        context.Out.WriteLine(_format.Value == "json" ? FormatJson(progress) : Format(progress));
        return progress.IsComplete ? ExitCode.Success : ExitCode.Findings;
    }

    private static Dictionary<string, string> ReadRaftRoles(JsonElement configuration)
    {
        var roles = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (JsonElement server in configuration.Items("Servers"))
        {
            roles[server.Text("ID")] = server.Flag("Leader") ? MigrationProgress.Leader
                : server.Flag("Voter") ? MigrationProgress.Voter : MigrationProgress.NonVoter;
        }

        return roles;
    }

    private static string Format(MigrationProgress progress)
    {
        List<string[]> rows = [["Node", "Address", "Status", "Type", "Raft", "Product", "Version"]];
        rows.AddRange(progress.Members.Select(member => (string[])
        [
            member.Name, member.Endpoint, member.Status, member.IsServer ? "server" : "client", OrDash(progress.GetRaftRole(member)),
            member.Product, OrDash(member.Version),
        ]));
        return $"{TextTable.Columns(rows)}\n\nMoved: {progress.Summarize()}.\nNext: {progress.SuggestNextStep()}";

        static string OrDash(string text) => text.Length > 0 ? text : "-";
    }

    private static string FormatJson(MigrationProgress progress)
    {
        MigrationAgent[] agents =
        [
            .. progress.Members.Select(member => new MigrationAgent(
                member.Name, member.Endpoint, member.Status, member.IsServer, progress.GetRaftRole(member), member.Product,
                member.Version)),
        ];
        var report = new MigrationReport(progress.IsComplete, progress.SuggestNextStep(), agents);
        return CliJson.Text(writer => RecordJson.Write(writer, report));
    }
}
