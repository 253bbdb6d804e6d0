using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl token create</c>.</summary>
internal sealed class TokenCreateCommand : AclCommand
{
    private readonly Flag<string> _accessor;
    private readonly Flag<string> _secret;
    private readonly Flag<string> _description;
    private readonly Flag<bool> _local;
    private readonly Flag<long> _expiresTtl;
    private readonly AclLinkFlags _links;
    private readonly TemplatedPolicyFlags _templated;

    public TokenCreateCommand()
        : base(AclKind.Token, "create")
    {
        _accessor = Flags.String("accessor", "Create the token with this Accessor ID. It must be a UUID. Defaults to a random UUID");
        _secret = Flags.String("secret", "Create the token with this Secret ID. It must be a UUID. Defaults to a random UUID");
        _description = Flags.String("description", "A description of the token");
        _local = Flags.Bool("local", "Create this as a datacenter local token");
        _expiresTtl = Flags.Duration("expires-ttl", "Duration of time this token should be valid for");
        _links = new AclLinkFlags(Flags, Kind);
        _templated = TemplatedPolicyFlags.ForCreate(Flags);
        AddOutputFlags();
    }

    public override string Synopsis => "Create an ACL token";

    protected override string Usage => """
        Usage: consul-fast acl token create [options]

          Creates a token and prints it. Policies and roles can be specified by name, by
          ID or by a unique ID prefix.

              $ consul-fast acl token create -description "Replication token" \
                  -policy-id b52fc3de-5 \
                  -policy-name "acl-replication" \
                  -role-name "db-updater" \
                  -service-identity "db:east,west"
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_templated.Apply(null, out IReadOnlyList<AclTemplatedPolicy>? templated) is { } invalid)
            return Task.FromResult(context.Fail(invalid));
        if (!_links.HasAny && templated is not { Count: > 0 })
        {
            return Task.FromResult(context.Fail("Cannot create a token without specifying -policy-name, -policy-id, -role-name, -role-id, "
                + "-service-identity, or -node-identity at least once"));
        }

        if ((_links.Services(null, out IReadOnlyList<AclServiceIdentity> services) ?? _links.Nodes(null, out _)) is { } malformed)
            return Task.FromResult(context.Fail(malformed));
        _links.Nodes(null, out IReadOnlyList<AclNodeIdentity> nodes);
        if (_expiresTtl.Value < 0) context.Error.WriteLine("Warning: a negative -expires-ttl is ignored, so the token will not expire.");
        return WithClientAsync(context, async client =>
        {
            var finder = new AclFinder(client);
            (IReadOnlyList<AclLink> policies, string? error) = await _links.PoliciesAsync(finder, null);
            if (error is not null) return context.Fail(error);
            (IReadOnlyList<AclLink> roles, error) = await _links.RolesAsync(finder, null);
            if (error is not null) return context.Fail(error);
            var token = new AclToken
            {
                AccessorId = _accessor.Value,
                SecretId = _secret.Value,
                Description = _description.Value,
                Local = _local.Value,
                ExpirationTtlNs = Math.Max(0, _expiresTtl.Value),
                Policies = policies,
                Roles = roles,
                ServiceIdentities = services,
                NodeIdentities = nodes,
                TemplatedPolicies = templated,
            };
            return Print(context, await client.PutAsync(Kind.Path, body: Body(token, RecordJson.Write)), "Failed to create new token: ");
        });
    }
}
