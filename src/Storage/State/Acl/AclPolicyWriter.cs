using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Writes and deletes policies and roles. Methods that can fail return an error message, or null on success.</summary>
internal static class AclPolicyWriter
{
    public static string? Set(StateEdit edit, ulong index, AclPolicy policy)
    {
        if (policy.Id.Length == 0) return "Missing ACL Policy ID";
        if (policy.Name.Length == 0) return "Missing ACL Policy Name";
        if (UuidText.Check(policy.Id) is { } malformed) return $"index error: {malformed}";
        AclPolicy? stored = edit.Get(AclTables.Policies, RowKey.FromUuid(policy.Id));
        if (stored is not null && policy.Id == AclPolicy.GlobalManagementId)
        {
            // Compare with the built-in rules, not the stored ones, because a newer version may change them.
            if (policy.Rules != AclPolicy.GlobalManagementRules && !edit.Rules.HasOtherManagementRules)
                return "Changing the Rules for the builtin global-management policy is not permitted";
            if (policy.Datacenters is { Count: > 0 })
                return "Changing the Datacenters of the builtin global-management policy is not permitted";
        }

        if (edit.Get(AclTables.PoliciesByName, RowKey.FromName(policy.Name)) is { } named && named.Id != policy.Id)
            return $"A policy with name {GoText.Quote(policy.Name)} already exists";
        Insert(edit, policy with { CreateIndex = stored?.CreateIndex ?? index, ModifyIndex = index });
        return null;
    }

    /// <summary>Stores a policy unmodified, without validation.</summary>
    public static void Insert(StateEdit edit, AclPolicy policy)
    {
        byte[] key = RowKey.FromUuid(policy.Id);
        if (edit.Get(AclTables.Policies, key) is { } replaced) edit.Remove(AclTables.PoliciesByName, RowKey.FromName(replaced.Name));
        edit.Set(AclTables.Policies, key, policy);
        edit.Set(AclTables.PoliciesByName, RowKey.FromName(policy.Name), policy);
        edit.RaiseIndex(IndexNames.AclPolicies, policy.ModifyIndex);
    }

    public static string? Delete(StateEdit edit, ulong index, string id)
    {
        if (UuidText.Check(id) is { } malformed) return $"failed acl policy lookup: index error: {malformed}";
        byte[] key = RowKey.FromUuid(id);
        if (edit.Get(AclTables.Policies, key) is not { } policy) return null;
        if (policy.Id == AclPolicy.GlobalManagementId) return "Deletion of the builtin global-management policy is not permitted";
        edit.Remove(AclTables.Policies, key);
        edit.Remove(AclTables.PoliciesByName, RowKey.FromName(policy.Name));
        edit.RaiseIndex(IndexNames.AclPolicies, index);
        return null;
    }

    public static string? Set(StateEdit edit, ulong index, AclRole role, bool allowMissingLinks)
    {
        if (role.Id.Length == 0) return "Missing ACL Role ID";
        if (role.Name.Length == 0) return "Missing ACL Role Name";
        if (UuidText.Check(role.Id) is { } malformed) return $"failed acl role lookup: index error: {malformed}";
        AclRole? stored = edit.Get(AclTables.Roles, RowKey.FromUuid(role.Id));
        if (edit.Get(AclTables.RolesByName, RowKey.FromName(role.Name)) is { } named && named.Id != role.Id)
            return $"A role with name {GoText.Quote(role.Name)} already exists";
        if (AclLinks.ResolvePolicies(edit, "Role", role.Policies, allowMissingLinks, out AclLinks policies) is { } noPolicy)
            return noPolicy;
        if (AclLinks.Check("Role", role.ServiceIdentities, role.NodeIdentities) is { } nameless) return nameless;
        Insert(edit, role with { Policies = policies.Links, CreateIndex = stored?.CreateIndex ?? index, ModifyIndex = index });
        return null;
    }

    /// <summary>Stores a role unmodified, without validation.</summary>
    public static void Insert(StateEdit edit, AclRole role)
    {
        byte[] key = RowKey.FromUuid(role.Id);
        if (edit.Get(AclTables.Roles, key) is { } replaced) edit.Remove(AclTables.RolesByName, RowKey.FromName(replaced.Name));
        edit.Set(AclTables.Roles, key, role);
        edit.Set(AclTables.RolesByName, RowKey.FromName(role.Name), role);
        edit.RaiseIndex(IndexNames.AclRoles, role.ModifyIndex);
    }

    public static string? DeleteRole(StateEdit edit, ulong index, string id)
    {
        if (UuidText.Check(id) is { } malformed) return $"failed acl role lookup: index error: {malformed}";
        byte[] key = RowKey.FromUuid(id);
        if (edit.Get(AclTables.Roles, key) is not { } role) return null;
        edit.Remove(AclTables.Roles, key);
        edit.Remove(AclTables.RolesByName, RowKey.FromName(role.Name));
        edit.RaiseIndex(IndexNames.AclRoles, index);
        return null;
    }
}
