using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.JoinTokens;

/// <summary>
/// Base class for the commands that manage client tokens, through the ACL API. They have no <c>-datacenter</c>, because that API writes
/// local tokens only in the agent's own datacenter.
/// </summary>
internal abstract class JoinTokenCommand() : ClientCommand(ClientFlagSets.Client)
{
    protected sealed override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        try
        {
            await RunAsync(client, arguments, context);
            return ExitCode.Success;
        }
        catch (Exception ex) when (ex is CommandException or CertificateException)
        {
            return context.Fail(ex.Message);
        }
    }

    /// <exception cref="CommandException">The command failed.</exception>
    protected abstract Task RunAsync(ConsulClient client, string[] arguments, CommandContext context);

    /// <summary>Lists the client tokens, oldest first, followed by the expired and deleted ones that still have hosts.</summary>
    protected static async Task<ListedJoinToken[]> ListAsync(ConsulClient client)
    {
        AclToken[] tokens = await HostTokenClient.ListAsync(client);
        ILookup<string?, AclToken> hosts = tokens.ToLookup(static token => JoinTokenRules.ReadHostToken(token)?.Admitter);
        IEnumerable<ListedJoinToken> existing = tokens.Where(JoinTokenRules.IsJoinToken).OrderBy(static token => token.CreateIndex)
            .Select(token => new ListedJoinToken(token.AccessorId, token, [.. hosts[token.AccessorId]]));
        IEnumerable<ListedJoinToken> admitters = hosts.Where(static group => group.Key is not (null or JoinTokenRules.ServerAdmitter))
            .Select(static group => new ListedJoinToken(group.Key!, Token: null, [.. group]));
        return [.. existing.UnionBy(admitters, static listed => listed.Id)];
    }
}

/// <param name="Id">The accessor ID.</param>
/// <param name="Token">Null if the token has expired or was deleted.</param>
/// <param name="Hosts">The host tokens that it has admitted.</param>
internal sealed record ListedJoinToken(string Id, AclToken? Token, AclToken[] Hosts);
