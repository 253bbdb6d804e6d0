using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Serves the policy RPCs, for operators and for replication. Thread safe.</summary>
internal sealed class AclPolicyService(AclContext acl, ILogger logger)
{
    private const string ReservedPrefix = "builtin/";

    private readonly NamedAclObjects<AclPolicy> _policies = new(
        acl,
        "policy",
        static (state, id, watches) => state.AclPolicy(id, watches),
        static (state, name, watches) => state.AclPolicyByName(name, watches),
        static policy => policy.Name);

    public void AddTo(MethodTable table) => table
        .Serve(AclPolicyMethods.Read, request => _policies.ReadAsync(request, request.PolicyId, request.PolicyName))
        .Serve(AclPolicyMethods.Set, request => _policies.SetOnceAsync(request, attempt => SetAsync(request.Policy, attempt)))
        .Serve(AclPolicyMethods.Delete, request => _policies.DeleteOnceAsync(request, attempt => DeleteAsync(request.PolicyId, attempt)))
        .Serve(AclPolicyMethods.List, ListAsync)
        .Serve(AclPolicyMethods.BatchRead, request =>
            _policies.ReadManyAsync(request, request.PolicyIds, static state => state.AclPolicyIndex));

    private async ValueTask<RpcResult<AclPolicy>> SetAsync(AclPolicy policy, WriteAttempt attempt)
    {
        string? problem = _policies.Check(policy.Id, policy.Name, AclNames.IsPolicyName(policy.Name))
            ?? CheckReservedName(policy) ?? CheckBuiltIn(policy) ?? CheckReadOnly(policy);
        if (problem is not null) return RpcResult<AclPolicy>.Fail(problem);
        bool isStored = policy.Id.Length > 0 && _policies.Find(policy.Id)?.Rules == policy.Rules;
        var review = RulesReview.Run(policy.Rules, policy.Syntax, isStored);
        if (review.Error is { } error) return RpcResult<AclPolicy>.Fail(error);
        foreach (string warning in review.Warnings) AclLog.PolicyRulesIgnored(logger, policy.Name, warning);
        if (policy.Id.Length == 0) policy = policy with { Id = _policies.NewId() };
        policy = policy with { Hash = AclHash.Compute(policy), CreateIndex = 0, ModifyIndex = 0 };
        return await _policies.StoreAsync(policy.Id, new AclPolicySetRequest([policy]), attempt);
    }

    /// <summary>Returns an error if the write would change what the built-in policy grants.</summary>
    private string? CheckBuiltIn(AclPolicy policy)
    {
        if (policy.Id != AclPolicy.GlobalManagementId) return null;
        if (policy.Datacenters is not null) return "Changing the Datacenters of the builtin global-management policy is not permitted";
        return policy.Rules == _policies.Find(policy.Id)?.Rules
            ? null : "Changing the Rules for the builtin global-management policy is not permitted";
    }

    private string? CheckReadOnly(AclPolicy policy)
    {
        if (policy.Id != AclPolicy.GlobalReadOnlyId) return null;
        if (policy.Datacenters is { Count: > 0 }) return $"Changing the Datacenters of the {ReadOnlyPolicy.Name} policy is not permitted";
        return policy.Rules == _policies.Find(policy.Id)?.Rules
            ? null : $"Changing the Rules for the {ReadOnlyPolicy.Name} policy is not permitted";
    }

    private static string? CheckReservedName(AclPolicy policy)
    {
        if (policy is { Id: AclPolicy.GlobalReadOnlyId, Name: ReadOnlyPolicy.Name }) return null;
        return policy.Name.StartsWith(ReservedPrefix, StringComparison.OrdinalIgnoreCase)
            ? $"Invalid Policy: invalid Name. The prefix '{ReservedPrefix}' is reserved" : null;
    }

    private async ValueTask<RpcResult<string>> DeleteAsync(string id, WriteAttempt attempt)
    {
        if (id == AclPolicy.GlobalManagementId)
            return RpcResult<string>.Fail("Delete operation not permitted on the builtin global-management policy");
        if (id == AclPolicy.GlobalReadOnlyId && _policies.Find(id) is not null)
            return RpcResult<string>.Fail($"Delete operation not permitted on the {ReadOnlyPolicy.Name} policy");
        return await _policies.DeleteAsync(id, new AclPolicyDeleteRequest([id]), attempt, static policy => policy?.Name ?? "");
    }

    private ValueTask<RpcResult<IReadOnlyList<PolicyStub>>> ListAsync(PolicyListRequest request) =>
        acl.Queries.RunAsync(request, 0, static (ClusterState state, int _, WatchSet? watches) =>
        {
            QueryResult<IReadOnlyList<AclPolicy>> found = state.AclPolicies(watches);
            return new QueryOutcome<IReadOnlyList<PolicyStub>>(
                found.Index, Unset.IfEmpty<PolicyStub>([.. found.Value.Select(PolicyStub.From)]));
        });
}
