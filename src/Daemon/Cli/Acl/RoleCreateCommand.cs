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
        _name = Flags.String("name", "The new role's name. This flag is required.");
        _description = Flags.String("description", "A description of the role");
        _links = new AclLinkFlags(Flags, Kind);
        _templated = TemplatedPolicyFlags.ForCreate(Flags);
        AddOutputFlags();
    }

    public override string Synopsis => "Create an ACL role";

    protected override string Usage => """
        Usage: consul-fast acl role create -name NAME [options]

          Creates a role and prints it.

              $ consul-fast acl role create -name "new-role" \
                  -description "This is an example role" \
                  -policy-name "acl-replication" \
                  -service-identity "db:east,west"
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
