using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>The links of a token or role, resolved to their targets' current names.</summary>
/// <param name="Found">The number of links whose target exists.</param>
internal readonly record struct AclLinks(IReadOnlyList<AclLink>? Links, int Found)
{
    /// <param name="owner">The kind of object that has the links, for error messages.</param>
    /// <returns>The error for the first invalid link, or null.</returns>
    public static string? ResolvePolicies(
        StateEdit edit, string owner, IReadOnlyList<AclLink>? links, bool allowMissing, out AclLinks resolved) =>
        Resolve(links, owner, "policy", "policies", id => Find(edit, id), allowMissing, out resolved);

    /// <inheritdoc cref="ResolvePolicies"/>
    public static string? ResolveRoles(StateEdit edit, IReadOnlyList<AclLink>? links, bool allowMissing, out AclLinks resolved) =>
        Resolve(links, "Token", "role", "roles", id => FindRole(edit, id), allowMissing, out resolved);

    /// <returns>An error if an identity lacks a name or datacenter, or null.</returns>
    public static string? Check(
        string owner, IReadOnlyList<AclServiceIdentity>? services, IReadOnlyList<AclNodeIdentity>? nodes)
    {
        foreach (AclServiceIdentity service in services ?? [])
        {
            if (service.ServiceName.Length == 0) return $"Encountered a {owner} with an empty service identity name in the state store";
        }

        foreach (AclNodeIdentity node in nodes ?? [])
        {
            if (node.NodeName.Length == 0) return $"Encountered a {owner} with an empty node identity name in the state store";
            if (node.Datacenter.Length == 0) return $"Encountered a {owner} with an empty node identity datacenter in the state store";
        }

        return null;
    }

    private static AclLink? Find(StateEdit edit, string id) =>
        edit.Get(AclTables.Policies, RowKey.FromUuid(id)) is { } policy ? new AclLink(policy.Id, policy.Name) : null;

    private static AclLink? FindRole(StateEdit edit, string id) =>
        edit.Get(AclTables.Roles, RowKey.FromUuid(id)) is { } role ? new AclLink(role.Id, role.Name) : null;

    private static string? Resolve(
        IReadOnlyList<AclLink>? links, string owner, string target, string targets, Func<string, AclLink?> find, bool allowMissing,
        out AclLinks resolved)
    {
        resolved = new AclLinks(links, 0);
        if (links is null or { Count: 0 }) return null;
        var named = new AclLink[links.Count];
        int found = 0;
        for (int i = 0; i < named.Length; i++)
        {
            AclLink link = links[i];
            if (link.Id.Length == 0) return $"Encountered a {owner} with {targets} linked by Name in the state store";
            if (UuidText.Check(link.Id) is { } malformed) return $"failed acl {target} lookup: index error: {malformed}";
            AclLink? present = find(link.Id);
            if (present is null && !allowMissing) return $"No such {target} with ID: {link.Id}";
            if (present is not null) found++;
            // Share the policy's strings, because thousands of links may reference one policy.
            named[i] = present is null ? link : present.Id == link.Id ? present : link with { Name = present.Name };
        }

        resolved = new AclLinks(named, found);
        return null;
    }
}
