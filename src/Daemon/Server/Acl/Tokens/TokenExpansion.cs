using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Collects the policies and roles of a token for an expanded read.</summary>
internal static class TokenExpansion
{
    public static TokenResponse Expand(TokenResponse response, IServerContext server, ClusterState state, WatchSet? watches)
    {
        AclToken token = response.Token!;
        AclRole[] roles = [.. (token.Roles ?? []).Select(link => state.AclRole(link.Id, watches).Value).OfType<AclRole>()];
        IEnumerable<AclPolicy?> linked = (token.Policies ?? []).Concat(roles.SelectMany(static role => role.Policies ?? []))
            .Select(link => state.AclPolicy(link.Id, watches).Value);
        IEnumerable<AclPolicy?> synthetic = ToTemplated(token.ServiceIdentities, token.NodeIdentities, token.TemplatedPolicies)
            .Concat(roles.SelectMany(static role => ToTemplated(role.ServiceIdentities, role.NodeIdentities, role.TemplatedPolicies)))
            .Select(TemplatedRules.ToPolicy);
        return response with
        {
            // Synthetic policies with the same rules share an ID, but may apply in different datacenters.
            ExpandedPolicies =
            [
                .. linked.Concat(synthetic).OfType<AclPolicy>()
                    .DistinctBy(static policy => (policy.Id, string.Join(',', policy.Datacenters ?? []))),
            ],
            ExpandedRoles = roles,
            AgentAclDefaultPolicy = server.Config.Acl.DefaultPolicy,
            AgentAclDownPolicy = server.Config.Acl.DownPolicy,
            ResolvedByAgent = server.NodeName,
        };
    }

    private static IEnumerable<AclTemplatedPolicy> ToTemplated(
        IReadOnlyList<AclServiceIdentity>? services, IReadOnlyList<AclNodeIdentity>? nodes, IReadOnlyList<AclTemplatedPolicy>? templated) =>
        (services ?? [])
        .Select(static each => AclTemplatedPolicy.Create(AclTemplate.Service, each.ServiceName) with { Datacenters = each.Datacenters })
        .Concat((nodes ?? []).Select(static each =>
            AclTemplatedPolicy.Create(AclTemplate.Node, each.NodeName) with { Datacenters = [each.Datacenter] }))
        .Concat(templated ?? []);
}
