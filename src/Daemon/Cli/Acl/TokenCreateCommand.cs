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
        _accessor = Flags.String("accessor", "A UUID of your choice for the AccessorID, instead of a random one.");
        _secret = Flags.String("secret", "A UUID of your choice for the SecretID, instead of a random one.");
        _description = Flags.String("description", "A note on who uses the token.");
        _local = Flags.Bool("local", "Makes the token valid only in this datacenter. It is not replicated.");
        _expiresTtl = Flags.Duration("expires-ttl", "The token's lifetime, such as 30m or 8h. Without it, the token never expires.");
        _links = new AclLinkFlags(Flags, Kind);
        _templated = TemplatedPolicyFlags.ForCreate(Flags);
        AddOutputFlags();
    }

    public override string Synopsis => "Issues a token and prints its secret";

    protected override string Usage => """
        Usage: consul-fast acl token create [options]

          Issues a token, which needs at least one policy, templated policy, role or
          identity. In the output, SecretID is what a client sends with its requests,
          and AccessorID names the token in other commands.

              $ consul-fast acl token create -description "shop" -role-name shop
              $ consul-fast acl token create -node-identity web-1:east
              $ consul-fast acl token create -policy-name read-nodes -expires-ttl 8h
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
