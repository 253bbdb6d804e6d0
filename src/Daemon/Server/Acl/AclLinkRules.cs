using Consul.Fast.Daemon.Acl;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Validates and normalizes the links and identities of a token or role. Links are stored by ID only, because names can change, and
/// duplicates are removed.
/// </summary>
/// <param name="owner">The owner's type, for error messages: <c>token</c> or <c>role</c>.</param>
internal sealed class AclLinkRules(ClusterState state, string owner)
{
    /// <summary>Returns whether any link has the given ID.</summary>
    public static bool LeadTo(IReadOnlyList<AclLink>? links, string id) =>
        links?.Any(link => link.Id.Equals(id, StringComparison.OrdinalIgnoreCase)) == true;

    /// <param name="stored">The normalized links.</param>
    /// <param name="checkIds">Whether to verify links given by ID here. The state machine always verifies them.</param>
    /// <returns>The error for the first invalid link, or null.</returns>
    public string? Policies(IReadOnlyList<AclLink>? links, bool checkIds, out IReadOnlyList<AclLink>? stored) => Resolve(
        links,
        "policy",
        id => state.AclPolicy(id, null).Value?.Id,
        name => state.AclPolicyByName(name, null).Value?.Id,
        checkIds,
        out stored);

    /// <inheritdoc cref="Policies"/>
    public string? Roles(IReadOnlyList<AclLink>? links, out IReadOnlyList<AclLink>? stored) => Resolve(
        links,
        "role",
        id => state.AclRole(id, null).Value?.Id,
        name => state.AclRoleByName(name, null).Value?.Id,
        checkIds: true,
        out stored);

    /// <param name="isLocal">Whether the owner is a local token, whose service identities may not list datacenters.</param>
    public string? Services(IReadOnlyList<AclServiceIdentity>? services, bool isLocal, out IReadOnlyList<AclServiceIdentity>? stored)
    {
        stored = null;
        foreach (AclServiceIdentity service in services ?? [])
        {
            if (service.ServiceName.Length == 0) return $"Service identity is missing the service name field on this {owner}";
            if (isLocal && service.Datacenters is { Count: > 0 })
            {
                return $"Service identity {GoText.Quote(service.ServiceName)} cannot specify a list of datacenters on a local token";
            }

            if (AclNames.IsIdentityName(service.ServiceName)) continue;
            return $"Service identity {GoText.Quote(service.ServiceName)} has an invalid name. "
                + "Only alphanumeric characters, '-' and '_' are allowed";
        }

        stored = services is { Count: > 1 } ? Merge(services) : services;
        return null;
    }

    public string? Nodes(IReadOnlyList<AclNodeIdentity>? nodes, out IReadOnlyList<AclNodeIdentity>? stored)
    {
        stored = null;
        foreach (AclNodeIdentity node in nodes ?? [])
        {
            if (node.NodeName.Length == 0) return $"Node identity is missing the node name field on this {owner}";
            if (node.Datacenter.Length == 0) return $"Node identity is missing the datacenter field on this {owner}";
            if (!AclNames.IsIdentityName(node.NodeName))
                return "Node identity has an invalid name. Only alphanumeric characters, '-' and '_' are allowed";
        }

        stored = nodes is { Count: > 1 }
            ? [.. nodes.Distinct().OrderBy(static node => node.NodeName, StringComparer.Ordinal)
                .ThenBy(static node => node.Datacenter, StringComparer.Ordinal)]
            : nodes;
        return null;
    }

    private static string? Resolve(
        IReadOnlyList<AclLink>? links, string target, Func<string, string?> findId, Func<string, string?> findName, bool checkIds,
        out IReadOnlyList<AclLink>? stored)
    {
        stored = null;
        var resolved = new List<AclLink>();
        foreach (AclLink link in links ?? [])
        {
            string id = link.Id;
            if (id.Length == 0)
            {
                if (findName(link.Name) is not { } found) return $"No such ACL {target} with name {GoText.Quote(link.Name)}";
                id = found;
            }
            else if (checkIds)
            {
                if (UuidText.Check(id) is { } malformed)
                    return $"Error looking up {target} for id {GoText.Quote(id)}: failed acl {target} lookup: index error: {malformed}";
                if (findId(id) is null) return $"No such ACL {target} with ID {GoText.Quote(id)}";
            }

            if (!resolved.Exists(known => known.Id == id)) resolved.Add(new AclLink(id));
        }

        if (resolved.Count > 0) stored = resolved;
        return null;
    }

    /// <summary>Merges the identities of each service into one that is valid in the union of their datacenters.</summary>
    private static AclServiceIdentity[] Merge(IReadOnlyList<AclServiceIdentity> services) =>
    [
        .. services.GroupBy(static service => service.ServiceName).OrderBy(static same => same.Key, StringComparer.Ordinal)
            .Select(static same => same.Count() == 1 ? same.First() : new AclServiceIdentity(same.Key, MergeDatacenters(same))),
    ];

    private static string[]? MergeDatacenters(IEnumerable<AclServiceIdentity> same) =>
        same.Any(static service => service.Datacenters is not { Count: > 0 })
            ? null : [.. same.SelectMany(static service => service.Datacenters!).Distinct().Order(StringComparer.Ordinal)];
}
