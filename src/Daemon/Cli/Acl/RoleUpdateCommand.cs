using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl role update</c>: merges the specified values into the existing role.</summary>
internal sealed class RoleUpdateCommand : AclCommand
{
    private readonly Flag<string> _id;
    private readonly Flag<string> _name;
    private readonly Flag<string> _description;
    private readonly Flag<bool> _noMerge;
    private readonly AclLinkFlags _links;
    private readonly TemplatedPolicyFlags _templated;

    public RoleUpdateCommand()
        : base(AclKind.Role, "update")
    {
        _id = Flags.String("id", "Selects the role by its ID, or by an unambiguous start of it. Required.");
        _name = Flags.String("name", "Renames the role.");
        _description = Flags.String("description", "Replaces the note on what the role is for.");
        _noMerge = Flags.Bool("no-merge", "Builds the role from these flags alone. It keeps only its ID.");
        _links = new AclLinkFlags(Flags, Kind);
        _templated = TemplatedPolicyFlags.ForUpdate(Flags);
        AddOutputFlags();
    }

    public override string Synopsis => "Changes a role's links, name or description";

    protected override string Usage => """
        Usage: consul-fast acl role update [options]

          Adds policies and identities to a role, or changes its name or description,
          and prints the result. To remove a link, pass -no-merge with everything that
          the role should keep.

              $ consul-fast acl role update -id 7c1e -policy-name read-nodes
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_id.Value.Length == 0) return Task.FromResult(context.Fail("Cannot update a role without specifying the -id parameter"));
        return WithIdAsync(context, _id.Value, name: "", async (client, id) =>
        {
            // Read the role even with -no-merge, to give a better error if it does not exist.
            Reply present = await client.GetAsync(Kind.GetPath(id));
            if (present.Status == 404) return FailNotFound(context, "ID", id);
            if (!present.TryRead(static root => AclText.Read(root, RecordInput.AclRole), out AclRole? role, out string unread))
                return context.Fail($"Error when retrieving current role: {unread}");
            if (_noMerge.Value) role = new AclRole { Id = id };
            (IReadOnlyList<AclLink> policies, string? error) = await _links.PoliciesAsync(new AclFinder(client), role.Policies);
            IReadOnlyList<AclServiceIdentity> services = role.ServiceIdentities ?? [];
            IReadOnlyList<AclNodeIdentity> nodes = role.NodeIdentities ?? [];
            IReadOnlyList<AclTemplatedPolicy>? templated = role.TemplatedPolicies;
            error ??= _links.Services(services, out services) ?? _links.Nodes(nodes, out nodes)
                ?? _templated.Apply(templated, out templated);
            if (error is not null) return context.Fail(error);
            role = role with
            {
                Name = _name.Value.Length > 0 ? _name.Value : role.Name,
                Description = _description.Value.Length > 0 ? _description.Value : role.Description,
                Policies = policies,
                ServiceIdentities = services,
                NodeIdentities = nodes,
                TemplatedPolicies = templated,
            };
            return await UpdateAsync(context, client, id, Body(role, RecordJson.Write));
        });
    }
}
