using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.JoinTokens;

/// <summary><c>consul-fast join-token list</c>.</summary>
internal sealed class JoinTokenListCommand : JoinTokenCommand
{
    public override string Name => "join-token list";

    public override string Synopsis => "Lists the client tokens, and counts their hosts";

    protected override string Usage => """
        Usage: consul-fast join-token list [options]

          Lists the client tokens of a datacenter, without their secrets. A token that
          has expired or was deleted stays listed while hosts that it admitted remain.

              $ consul-fast join-token list
        """;

    protected override StrayArguments StrayArguments => StrayArguments.Reject;

    protected override async Task RunAsync(ConsulClient client, string[] arguments, CommandContext context)
    {
        ListedJoinToken[] tokens = await ListAsync(client);
        context.Out.WriteLine(tokens.Length == 0 ? "There are no join tokens."
            : TextTable.Columns([["ID", "Expires", "Hosts", "Description"], .. tokens.Select(FormatRow)]));
    }

    private static string[] FormatRow(ListedJoinToken listed) =>
    [
        listed.Id,
        listed.Token switch
        {
            null => "expired or deleted",
            { Expires: true, ExpirationTime: { } expiry } => $"{expiry.ToUtc():u}",
            _ => "never",
        },
        $"{listed.Hosts.Length}",
        TerminalText.Escape(listed.Token?.Description ?? ""),
    ];
}
