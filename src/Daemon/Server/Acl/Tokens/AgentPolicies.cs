using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Creates the policies that agents' tokens link, unless they exist. Used only by the primary datacenter's leader.</summary>
internal sealed class AgentPolicies(AclContext acl)
{
    private const string DnsRules = """
        node_prefix "" {
          policy = "read"
        }
        service_prefix "" {
          policy = "read"
        }

        """;

    public ValueTask<RpcResult<AclLink>> EnsureDnsAsync() =>
        EnsureAsync(InitialTokenRules.DnsPolicyName, "Lets agents respond to DNS queries for all nodes and services", DnsRules);

    public ValueTask<RpcResult<AclLink>> EnsureJoinAsync() => EnsureAsync(JoinTokenRules.PolicyName, JoinTokenRules.PolicyDescription, "");

    private async ValueTask<RpcResult<AclLink>> EnsureAsync(string name, string description, string rules)
    {
        if (acl.State.AclPolicyByName(name, null).Value is { } stored) return new AclLink(stored.Id);
        var policy = new AclPolicy
        {
            Id = acl.NewId(static (state, id) => state.AclPolicy(id, null).Value is null),
            Name = name,
            Description = description,
            Rules = rules,
        };
        return await acl.ApplyAsync(new AclPolicySetRequest([policy with { Hash = AclHash.Compute(policy) }])) is { } error
            ? RpcResult<AclLink>.Fail(error) : new AclLink(policy.Id);
    }
}
