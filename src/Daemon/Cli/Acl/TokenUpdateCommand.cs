using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl token update</c>: replaces the token's links, unless the merge or append flags are used.</summary>
internal sealed class TokenUpdateCommand : AclCommand
{
    private readonly Flag<string> _id;
    private readonly Flag<string> _accessor;
    private readonly Flag<string> _description;
    private readonly Flag<bool> _mergePolicies;
    private readonly Flag<bool> _mergeRoles;
    private readonly Flag<bool> _mergeServices;
    private readonly Flag<bool> _mergeNodes;
    private readonly Flag<bool> _upgradeLegacy;
    private readonly AclLinkFlags _links;
    private readonly TemplatedPolicyFlags _templated;
    private readonly AclLinkFlags _appended;

    public TokenUpdateCommand()
        : base(AclKind.Token, "update")
    {
        _id = Flags.String("id", "Selects the token by its AccessorID, or by an unambiguous start of it.");
        _accessor = Flags.String("accessor-id", "Alias for -id");
        _description = Flags.String("description", "Replaces the note on who uses the token.");
        _mergePolicies = Flags.Bool("merge-policies", "Keeps the token's present policies.");
        _mergeRoles = Flags.Bool("merge-roles", "Keeps the token's present roles.");
        _mergeServices = Flags.Bool("merge-service-identities", "Keeps the token's present service identities.");
        _mergeNodes = Flags.Bool("merge-node-identities", "Keeps the token's present node identities.");
        _upgradeLegacy = Flags.Bool("upgrade-legacy",
            "Deletes the rules embedded in a legacy token. Link equivalent policies in the same command, or its clients lose those "
            + "permissions.");
        _links = new AclLinkFlags(Flags, Kind);
        _appended = new AclLinkFlags(Flags, Kind, "append-");
        _templated = TemplatedPolicyFlags.ForUpdate(Flags);
        AddOutputFlags();
    }

    public override string Synopsis => "Changes a token's links or description";

    protected override string Usage => """
        Usage: consul-fast acl token update [options]

          Changes a token, and prints the result. Its secret stays the same.

          The flags replace all four kinds of links: policies, roles, service identities
          and node identities. A kind keeps its present links only with its own -merge
          or -append flag. An update of just the description or the templated policies
          keeps all four.

          Templated policies change only by their own flags; an empty
          -replace-templated-policy removes them.

              $ consul-fast acl token update -id 7c1e -description "shop, staging"
              $ consul-fast acl token update -id 7c1e -merge-roles \
                  -append-policy-name read-nodes
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        string specified = _id.Value.Length > 0 ? _id.Value : _accessor.Value;
        if (specified.Length == 0) return Task.FromResult(context.Fail("Cannot update a token without specifying the -id parameter"));
        return WithIdAsync(context, specified, name: "", async (client, id) =>
        {
            Reply present = await client.GetAsync(Kind.GetPath(id));
            if (!present.TryRead(static root => AclText.Read(root, RecordInput.AclToken), out AclToken? token, out string error))
                return context.Fail($"Error when retrieving current token: {error}");
            if (_upgradeLegacy.Value && token.Rules.Length == 0) return context.Fail("Can't use -upgrade-legacy on a non-legacy token");
            if (_upgradeLegacy.Value) token = token with { Rules = "" };
            if (_description.Value.Length > 0) token = token with { Description = _description.Value };
            if (_templated.Apply(token.TemplatedPolicies, out IReadOnlyList<AclTemplatedPolicy>? templated) is { } invalid)
                return context.Fail(invalid);
            token = token with { TemplatedPolicies = templated };
            bool keepsLinks = (_description.Value.Length > 0 || _templated.HasAny) && !_links.HasAny && !_appended.HasAny;
            (token, string? problem) = keepsLinks ? (token, null) : await LinkAsync(new AclFinder(client), token);
            if (problem is not null) return context.Fail(problem);
            Reply changed = await client.PutAsync(Kind.GetPath(id), body: Body(token, RecordJson.Write));
            return Print(context, changed, $"Failed to update token {id}: ");
        });
    }

    private async Task<(AclToken Token, string? Error)> LinkAsync(AclFinder finder, AclToken token)
    {
        (IReadOnlyList<AclLink> policies, string? error) =
            await _links.PoliciesAsync(finder, _mergePolicies.Value || _appended.HasPolicies ? token.Policies : null);
        if (error is null) (policies, error) = await _appended.PoliciesAsync(finder, policies);
        if (error is not null) return (token, error);
        (IReadOnlyList<AclLink> roles, error) =
            await _links.RolesAsync(finder, _mergeRoles.Value || _appended.HasRoles ? token.Roles : null);
        if (error is null) (roles, error) = await _appended.RolesAsync(finder, roles);
        if (error is not null) return (token, error);
        IReadOnlyList<AclServiceIdentity> services = token.ServiceIdentities ?? [];
        error = _links.Services(_mergeServices.Value || _appended.HasServices ? services : null, out services)
            ?? _appended.Services(services, out services);
        IReadOnlyList<AclNodeIdentity> nodes = token.NodeIdentities ?? [];
        error ??= _links.Nodes(_mergeNodes.Value || _appended.HasNodes ? nodes : null, out nodes) ?? _appended.Nodes(nodes, out nodes);
        return (token with { Policies = policies, Roles = roles, ServiceIdentities = services, NodeIdentities = nodes }, error);
    }
}
