using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl role create</c>.</summary>
internal sealed class RoleCreateCommand : AclCommand
{
    private readonly Flag<string> _name;
    private readonly Flag<string> _description;
    private readonly AclLinkFlags _links;
    private readonly TemplatedPolicyFlags _templated;

    public RoleCreateCommand()
        : base(AclKind.Role, "create")
    {
        _name = Flags.String("name", "The name by which tokens and binding rules refer to the role. Required.");
        _description = Flags.String("description", "A note on what the role is for.");
        _links = new AclLinkFlags(Flags, Kind);
        _templated = TemplatedPolicyFlags.ForCreate(Flags);
        AddOutputFlags();
    }

    public override string Synopsis => "Groups policies and identities under a name";

    protected override string Usage => """
        Usage: consul-fast acl role create -name NAME [options]

          Stores a role, and prints it with its new ID. A token that links to the role
          gets the permissions of all its policies, templated policies and identities.
          The role needs at least one of them.

              $ consul-fast acl role create -name shop -policy-name shop-config \
                  -service-identity shop
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_name.Value.Length == 0) return Task.FromResult(FailWithHelp(context, "Missing require '-name' flag"));
        if (_templated.Apply(null, out IReadOnlyList<AclTemplatedPolicy>? templated) is { } invalid)
            return Task.FromResult(context.Fail(invalid));
        if (!_links.HasAny && templated is not { Count: > 0 })
        {
            return Task.FromResult(context.Fail(
                "Cannot create a role without specifying -policy-name, -policy-id, -service-identity, or -node-identity at least once"));
        }

        return WithClientAsync(context, async client =>
        {
            (IReadOnlyList<AclLink> policies, string? error) = await _links.PoliciesAsync(new AclFinder(client), null);
            IReadOnlyList<AclServiceIdentity> services = [];
            IReadOnlyList<AclNodeIdentity> nodes = [];
            error ??= _links.Services(null, out services) ?? _links.Nodes(null, out nodes);
            if (error is not null) return context.Fail(error);
            var role = new AclRole
            {
                Name = _name.Value,
                Description = _description.Value,
                Policies = policies,
                ServiceIdentities = services,
                NodeIdentities = nodes,
                TemplatedPolicies = templated,
            };
            return Print(context, await client.PutAsync(Kind.Path, body: Body(role, RecordJson.Write)), "Failed to create new role: ");
        });
    }
}
