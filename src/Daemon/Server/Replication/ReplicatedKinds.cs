using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Replication;

internal sealed class ReplicatedPolicies : ReplicatedKind<PolicyStub, AclPolicy>
{
    public override string Singular => "policy";

    public override string Plural => "policies";

    public override ListedObject Describe(PolicyStub listed) => new(listed.Id, listed.Hash);

    public override IEnumerable<ListedObject> Here(AclContext acl) =>
        acl.State.AclPolicies(null).Value.Select(static policy => new ListedObject(policy.Id, policy.Hash));

    public override ValueTask<RpcResult<IReadOnlyList<PolicyStub>>> WatchAsync(PrimaryReader primary, CancellationToken cancellation) =>
        primary.WatchAsync(AclPolicyMethods.List, new PolicyListRequest { AllowStale = true, Cancellation = cancellation });

    public override ValueTask<RpcResult<IReadOnlyList<AclPolicy>>> FetchAsync(
        PrimaryReader primary, IReadOnlyList<PolicyStub> listed, CancellationToken cancellation)
    {
        string[] ids = [.. listed.Select(static policy => policy.Id)];
        return primary.ReadAsync(
            AclPolicyMethods.BatchRead, new PolicyBatchGetRequest { PolicyIds = ids, AllowStale = true, Cancellation = cancellation });
    }

    public override string GetId(AclPolicy item) => item.Id;

    public override string GetName(AclContext acl, string id) => acl.State.AclPolicy(id, null).Value?.Name ?? id;

    public override int GetSize(AclPolicy item) =>
        64 + item.Id.Length + item.Name.Length + item.Description.Length + item.Rules.Length
        + (item.Datacenters?.Sum(static datacenter => datacenter.Length) ?? 0);

    public override IReadOnlyList<AclPolicy> RenameConflicting(AclContext acl, IReadOnlyList<AclPolicy> changed) =>
    [
        .. from policy in changed
           let holder = acl.State.AclPolicyByName(policy.Name, null).Value
           where holder is not null && holder.Id != policy.Id
           let renamed = holder with { Name = holder.Id }
           select renamed with { Hash = AclHash.Compute(renamed) },
    ];

    public override ValueTask<string?> StoreAsync(AclContext acl, IReadOnlyList<AclPolicy> items) =>
        acl.ApplyAsync(new AclPolicySetRequest(items));

    public override ValueTask<string?> DeleteAsync(AclContext acl, IReadOnlyList<string> ids) =>
        acl.ApplyAsync(new AclPolicyDeleteRequest(ids));
}

/// <summary>Replicates roles. The list contains complete roles, so no separate fetch is needed.</summary>
internal sealed class ReplicatedRoles : ReplicatedKind<AclRole, AclRole>
{
    public override string Singular => "role";

    public override string Plural => "roles";

    public override ListedObject Describe(AclRole listed) => new(listed.Id, listed.Hash);

    public override IEnumerable<ListedObject> Here(AclContext acl) => acl.State.AclRoles(null).Value.Select(Describe);

    public override ValueTask<RpcResult<IReadOnlyList<AclRole>>> WatchAsync(PrimaryReader primary, CancellationToken cancellation) =>
        primary.WatchAsync(AclRoleMethods.List, new RoleListRequest { AllowStale = true, Cancellation = cancellation });

    public override ValueTask<RpcResult<IReadOnlyList<AclRole>>> FetchAsync(
        PrimaryReader primary, IReadOnlyList<AclRole> listed, CancellationToken cancellation) =>
        new(RpcResult<IReadOnlyList<AclRole>>.Ok(listed));

    public override string GetId(AclRole item) => item.Id;

    public override string GetName(AclContext acl, string id) => acl.State.AclRole(id, null).Value?.Name ?? id;

    public override int GetSize(AclRole item) => 60 + item.Id.Length + item.Name.Length + item.Description.Length
        + AclSizes.Measure(item.Policies) + AclSizes.Measure(item.ServiceIdentities, item.NodeIdentities)
        + AclSizes.Measure(item.TemplatedPolicies);

    public override IReadOnlyList<AclRole> RenameConflicting(AclContext acl, IReadOnlyList<AclRole> changed) =>
    [
        .. from role in changed
           let holder = acl.State.AclRoleByName(role.Name, null).Value
           where holder is not null && holder.Id != role.Id
           let renamed = holder with { Name = holder.Id }
           select renamed with { Hash = AclHash.Compute(renamed) },
    ];

    public override ValueTask<string?> StoreAsync(AclContext acl, IReadOnlyList<AclRole> items) =>
        acl.ApplyAsync(new AclRoleSetRequest(items, AllowMissingLinks: true));

    public override ValueTask<string?> DeleteAsync(AclContext acl, IReadOnlyList<string> ids) =>
        acl.ApplyAsync(new AclRoleDeleteRequest(ids));
}

/// <summary>Replicates global tokens.</summary>
internal sealed class ReplicatedTokens : ReplicatedKind<TokenStub, AclToken>
{
    public override string Singular => "token";

    public override string Plural => "tokens";

    /// <summary>The primary datacenter redacts secrets for a token that has only <c>acl:read</c>.</summary>
    public override string Permission => "acl:write";

    public override ListedObject Describe(TokenStub listed) =>
        new(listed.AccessorId, listed.Hash, listed.SecretId == AclAuthorization.Hidden ? "" : listed.SecretId);

    public override IEnumerable<ListedObject> Here(AclContext acl) => acl.State.AclTokens(null).Value.Where(static token => !token.Local)
        .Select(static token => new ListedObject(token.AccessorId, token.Hash, token.SecretId));

    public override ValueTask<RpcResult<IReadOnlyList<TokenStub>>> WatchAsync(PrimaryReader primary, CancellationToken cancellation) =>
        primary.WatchAsync(
            AclTokenMethods.List, new TokenListRequest { IncludeGlobal = true, AllowStale = true, Cancellation = cancellation });

    public override async ValueTask<RpcResult<IReadOnlyList<AclToken>>> FetchAsync(
        PrimaryReader primary, IReadOnlyList<TokenStub> listed, CancellationToken cancellation)
    {
        string[] ids = [.. listed.Select(static token => token.AccessorId)];
        RpcResult<TokenBatchResponse> fetched = await primary.ReadAsync(
            AclTokenMethods.BatchRead, new TokenBatchGetRequest { AccessorIds = ids, AllowStale = true, Cancellation = cancellation });
        if (fetched.Error is { } error) return RpcResult<IReadOnlyList<AclToken>>.Fail(error);
        return fetched.Value.Redacted || fetched.Value.Removed
            ? RpcResult<IReadOnlyList<AclToken>>.Fail($"{AccessErrors.PermissionDenied}: failed to retrieve unredacted tokens")
            : RpcResult<IReadOnlyList<AclToken>>.Ok(fetched.Value.Tokens ?? []);
    }

    public override string GetId(AclToken item) => item.AccessorId;

    public override int GetSize(AclToken item) => 41 + item.AccessorId.Length + item.SecretId.Length + item.Description.Length
        + item.Type.Length + item.Rules.Length + AclSizes.Measure(item.Policies) + AclSizes.Measure(item.Roles)
        + AclSizes.Measure(item.ServiceIdentities, item.NodeIdentities) + AclSizes.Measure(item.TemplatedPolicies);

    public override ValueTask<string?> StoreAsync(AclContext acl, IReadOnlyList<AclToken> items) => acl.ApplyAsync(
        new AclTokenSetRequest { Tokens = items, AllowMissingLinks = true, FromReplication = true });

    public override ValueTask<string?> DeleteAsync(AclContext acl, IReadOnlyList<string> ids) =>
        acl.ApplyAsync(new AclTokenDeleteRequest(ids));
}

/// <summary>Estimates the size of links and identities in the Raft log, in bytes.</summary>
internal static class AclSizes
{
    public static int Measure(IReadOnlyList<AclLink>? links) => links?.Sum(static link => link.Id.Length + link.Name.Length) ?? 0;

    public static int Measure(IReadOnlyList<AclTemplatedPolicy>? policies) => policies?.Sum(static policy => policy.TemplateId.Length
        + policy.TemplateName.Length + policy.Variable.Length + (policy.Datacenters?.Sum(static dc => dc.Length) ?? 0)) ?? 0;

    public static int Measure(IReadOnlyList<AclServiceIdentity>? services, IReadOnlyList<AclNodeIdentity>? nodes) =>
        (services?.Sum(static service => service.ServiceName.Length + (service.Datacenters?.Sum(static dc => dc.Length) ?? 0)) ?? 0)
        + (nodes?.Sum(static node => node.NodeName.Length + node.Datacenter.Length) ?? 0);
}
