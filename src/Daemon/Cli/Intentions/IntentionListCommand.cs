using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Intentions;

/// <summary><c>consul intention list</c></summary>
internal sealed class IntentionListCommand() : IntentionCommand("list")
{
    public override string Synopsis => "Prints a table of the intentions";

    protected override StrayArguments StrayArguments => StrayArguments.Warn;

    protected override string Usage => """
        Usage: consul-fast intention list

          Prints the intentions that the token may read, highest precedence first.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.GetAsync(Path);
        bool isRead = reply.TryRead(
            static root => root.Items().Select(static one => (string[])
            [
                one.Text("ID"), GetSource(one), one.Text("Action"), one.Text("DestinationName"),
                one.Number("Precedence").ToString(),
            ]).ToArray(),
            out string[][]? rows,
            out string error);
        if (!isRead) return context.Fail($"Failed to retrieve the intentions list: {error}");
        if (rows!.Length == 0)
        {
            context.Error.WriteLine("There are no intentions.");
            AclHint.Write(context, reply, "intention:read");
            return ExitCode.NoMatch;
        }

        context.Out.WriteLine(TextTable.Columns([["ID", "Source", "Action", "Destination", "Precedence"], .. rows]));
        return ExitCode.Success;
    }

    private static string GetSource(JsonElement intention) =>
        intention.Text("SourcePeer").Length > 0 ? Side(intention, "Source") : intention.Text("SourceName");
}
