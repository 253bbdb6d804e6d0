using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>
/// Deletes the tokens of a removed host, and names the credentials that it may still hold. Methods throw <see cref="CommandException"/> if
/// a request fails.
/// </summary>
/// <param name="settings">The settings for a server, with the management token.</param>
/// <param name="datacenters">The primary datacenter, and the host's if that is running, because it may have local tokens.</param>
internal sealed class HostRevocation(ClientSettings settings, string[] datacenters)
{
    /// <summary>Prints what stays valid after a removal.</summary>
    public static void PrintAdvice(bool wasServer, TextWriter output) => output.WriteLine(wasServer
        ? """
            A server's certificate and issuer stay valid, and its files hold the management token, all other tokens,
            the mesh CA's key and the gossip key. If it may be compromised, run these commands, rotate the gossip key,
            and replace the other tokens:
                consul-fast init rotate-token
                consul-fast init rotate-ca
                consul-fast connect ca rotate
            """
        : """
            Its certificate stays valid, and its files hold the gossip key and any tokens that you or its services set.
            If it may be compromised, run "consul-fast init rotate-ca", rotate the gossip key, and replace those tokens.
            """);

    /// <summary>
    /// Deletes the tokens in the host's directory, those of earlier hosts of this name, and those that grant only its node identity.
    /// </summary>
    /// <param name="host">Null if the host has no readable directory.</param>
    /// <returns>The number of deleted tokens.</returns>
    public async Task<int> DeleteTokensAsync(string name, string datacenter, HostDirectory? host)
    {
        string[] descriptions = [.. Enum.GetValues<HostTokenKind>().Select(kind => HostToken.Describe(kind, name))];
        HashSet<string> deleted = [];
        foreach (string location in datacenters)
        {
            using var tokens = new HostTokenClient(settings, location);
            HashSet<string?> accessors =
            [
                .. from token in await ListAsync(location)
                   where descriptions.Contains(token.Description) || IsOnlyFor(token, name, datacenter)
                   select token.AccessorId,
            ];
            foreach (HostToken token in host?.Tokens ?? []) accessors.Add(await tokens.FindAsync(token));
            foreach (string accessor in accessors.OfType<string>().Where(deleted.Add)) await tokens.DeleteAsync(accessor);
        }

        return deleted.Count;
    }

    /// <summary>Names the shared tokens that could have been the host's agent token, with which it would renew its certificate.</summary>
    public async Task NameSharedTokensAsync(string name, string datacenter, TextWriter output)
    {
        using ConsulClient client = RunningCluster.CreateClient(settings with { Datacenter = datacenters[^1] });
        string? own = (await HostTokenClient.FindAsync(client.Settings, client.Token, "Management token"))?.AccessorId;
        // Most tokens share their grants, which are then evaluated once.
        IEnumerable<IGrouping<string, AclToken>> groups = (await ListAsync(datacenters[^1]))
            .Where(token => token.AccessorId != own && !IsOnlyFor(token, name, datacenter)).GroupBy(token => FormatGrants(token, name));
        List<AclToken> writers = [];
        foreach (IGrouping<string, AclToken> group in groups)
        {
            var sources = new TokenRuleSources(client, datacenter);
            // Rules that cannot be read may allow it, and must not stop the removal.
            bool isUnknown = await sources.AddAsync(group.First()) is not null;
            var explainer = new AccessExplainer(sources.Found, Authorizer.FromDefaultPolicy("deny"));
            if (isUnknown || explainer.Explain(AccessResource.Node, AccessLevel.Write, name).IsAllowed) writers.AddRange(group);
        }

        if (writers.Count == 0) return;
        output.WriteLine($"These tokens can still renew the certificate of {name}, even after a CA rotation. Replace any that it held:");
        foreach (AclToken token in writers) output.WriteLine($"    {token.AccessorId}  {TerminalText.Escape(token.Description)}".TrimEnd());
    }

    private static bool IsOnlyFor(AclToken token, string name, string datacenter) =>
        token is { NodeIdentities: [{ } node], Policies: null or [], Roles: null or [], ServiceIdentities: null or [] }
        && token.TemplatedPolicies is null or [] && node.NodeName == name && node.Datacenter == datacenter;

    /// <summary>Formats everything of a token that can grant access to a node.</summary>
    private static string FormatGrants(AclToken token, string node) => string.Join(' ', (IEnumerable<string>)
    [
        .. (token.Policies ?? []).Concat(token.Roles ?? []).Select(static link => link.Id),
        .. (token.NodeIdentities ?? []).Where(identity => identity.NodeName == node).Select(static identity => identity.Datacenter),
        .. (token.TemplatedPolicies ?? []).Where(policy => policy.Variable == node)
            .Select(static policy => $"{policy.TemplateName}:{string.Join(',', policy.Datacenters ?? [])}"),
    ]);

    private async Task<AclToken[]> ListAsync(string datacenter)
    {
        using ConsulClient client = RunningCluster.CreateClient(settings with { Datacenter = datacenter });
        return await HostTokenClient.ListAsync(client);
    }
}
