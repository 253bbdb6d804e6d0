using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.JoinTokens;

/// <summary><c>consul-fast join-token delete</c>.</summary>
internal sealed class JoinTokenDeleteCommand : JoinTokenCommand
{
    private readonly Flag<bool> _hosts;

    public JoinTokenDeleteCommand() => _hosts = Flags.Bool("hosts", "Also deletes the tokens of the hosts that this token has admitted.");

    public override string Name => "join-token delete";

    public override string Synopsis => "Revokes a client token";

    protected override string Usage => """
        Usage: consul-fast join-token delete [options] ID

          Stops further joins with a client token. ID is from "consul-fast join-token
          list", or an unambiguous start of it. Hosts that have joined keep working.
          With -hosts, they can neither update their nodes nor renew their certificates
          until they get another client token.

              $ consul-fast join-token delete 7c1e
              $ consul-fast join-token delete -hosts 7c1e
        """;

    protected override async Task RunAsync(ConsulClient client, string[] arguments, CommandContext context)
    {
        if (arguments is not [{ Length: > 0 } start])
            throw new CommandException("Name one token, by its ID in \"consul-fast join-token list\".");

        // The argument is not repeated, because it may be the token itself.
        ListedJoinToken listed = Array.FindAll(await ListAsync(client), each => each.Id.StartsWith(start, StringComparison.Ordinal)) switch
        {
            [var only] => only,
            [] => throw new CommandException("No join token has that ID. See \"consul-fast join-token list\"."),
            _ => throw new CommandException("Several join tokens have an ID with that start. Give more of it."),
        };
        if (listed.Token is not null) await HostTokenClient.DeleteAsync(client, listed.Id);
        context.Out.WriteLine(listed.Token is null ? $"{listed.Id} no longer exists." : $"Deleted the join token {listed.Id}.");
        if (!_hosts.Value) return;

        // A host may have joined since the first listing.
        AclToken[] hosts = Array.Find(await ListAsync(client), each => each.Id == listed.Id)?.Hosts ?? [];
        foreach (AclToken host in hosts)
        {
            await HostTokenClient.DeleteAsync(client, host.AccessorId);
            context.Out.WriteLine($"Deleted the host token of {TerminalText.Escape(host.NodeIdentities![0].NodeName)}.");
        }

        if (hosts.Length > 0) context.Out.WriteLine("These hosts still have the gossip key, a certificate and the shared DNS token.");
    }
}
