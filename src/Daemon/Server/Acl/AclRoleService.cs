using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Serves the role RPCs, for operators and for replication. Thread safe.</summary>
internal sealed class AclRoleService(AclContext acl)
{
    private readonly NamedAclObjects<AclRole> _roles = new(
        acl,
        "role",
        static (state, id, watches) => state.AclRole(id, watches),
        static (state, name, watches) => state.AclRoleByName(name, watches),
        static role => role.Name);

    public void AddTo(MethodTable table) => table
        .Serve(AclRoleMethods.Read, request => _roles.ReadAsync(request, request.RoleId, request.RoleName))
        .Serve(AclRoleMethods.Set, request => _roles.SetOnceAsync(request, attempt => SetAsync(request.Role, attempt)))
        .Serve(AclRoleMethods.Delete, request => _roles.DeleteOnceAsync(request, attempt => DeleteAsync(request.RoleId, attempt)))
        .Serve(AclRoleMethods.List, ListAsync)
        .Serve(AclRoleMethods.BatchRead, request => _roles.ReadManyAsync(request, request.RoleIds, static state => state.AclRoleIndex));

    private async ValueTask<RpcResult<AclRole>> SetAsync(AclRole role, WriteAttempt attempt)
    {
        if (_roles.Check(role.Id, role.Name, AclNames.IsRoleName(role.Name)) is { } problem) return RpcResult<AclRole>.Fail(problem);
        if (role.Id.Length == 0) role = role with { Id = _roles.NewId() };
        if (await ReadOnlyPolicy.EnsureIfLinkedAsync(acl, role.Policies) is { } error) return RpcResult<AclRole>.Fail(error);
        if (Link(acl.State, ref role) is { } noLink) return RpcResult<AclRole>.Fail(noLink);
        role = role with { Hash = AclHash.Compute(role), CreateIndex = 0, ModifyIndex = 0 };
        return await _roles.StoreAsync(role.Id, new AclRoleSetRequest([role], AllowMissingLinks: false), attempt);
    }

    private static string? Link(ClusterState state, ref AclRole role)
    {
        var links = new AclLinkRules(state, "role");
        if (links.Policies(role.Policies, checkIds: false, out IReadOnlyList<AclLink>? policies) is { } noPolicy) return noPolicy;
        if (links.Services(role.ServiceIdentities, isLocal: false, out IReadOnlyList<AclServiceIdentity>? services) is { } noService)
            return noService;
        if (links.Nodes(role.NodeIdentities, out IReadOnlyList<AclNodeIdentity>? nodes) is { } noNode) return noNode;
        if (TemplatedPolicyRules.CheckAll(role.TemplatedPolicies) is { } invalid) return invalid;
        role = role with
        {
            Policies = policies,
            ServiceIdentities = services,
            NodeIdentities = nodes,
            TemplatedPolicies = TemplatedPolicyRules.Normalize(role.TemplatedPolicies),
        };
        return null;
    }

    private ValueTask<RpcResult<string>> DeleteAsync(string id, WriteAttempt attempt) =>
        _roles.DeleteAsync(id, new AclRoleDeleteRequest([id]), attempt, static role => role?.Name ?? "");

    private ValueTask<RpcResult<IReadOnlyList<AclRole>>> ListAsync(RoleListRequest request) =>
        acl.Queries.RunAsync(request, request.Policy, static (ClusterState state, string policy, WatchSet? watches) =>
        {
            if (policy.Length > 0 && UuidText.Check(policy) is { } malformed)
                return QueryOutcome<IReadOnlyList<AclRole>>.Fail("failed acl role lookup: index error: " + malformed);
            QueryResult<IReadOnlyList<AclRole>> found = state.AclRoles(watches);
            return policy.Length == 0
                ? found : new(found.Index, [.. found.Value.Where(role => AclLinkRules.LeadTo(role.Policies, policy))]);
        });
}
