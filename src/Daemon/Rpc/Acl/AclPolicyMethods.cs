using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The policy methods of the <c>ACL</c> service. Writes go to the primary datacenter.</summary>
internal static class AclPolicyMethods
{
    public static readonly ServiceMethod<PolicyGetRequest, AclPolicy?> Read = new(
        "ACL.PolicyRead", MethodRoute.Read, RpcScheduling.ThreadPool,
        PolicyGetRequestCodec.Write, PolicyGetRequestCodec.Read,
        ReplyForm.Optional("Policy", AclPolicyCodec.Write, AclPolicyCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        IsOverloadExempt = true,
    };

    /// <summary>Creates or updates a policy, and returns it as stored.</summary>
    public static readonly WriteMethod<PolicySetRequest, AclPolicy> Set = new(
        "ACL.PolicySet", RpcScheduling.ThreadPool,
        PolicySetRequestCodec.Write, PolicySetRequestCodec.Read, ReplyForm.Plain(AclPolicyCodec.Write, AclPolicyCodec.Read))
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Redirect = static (request, here) =>
            PrimaryRouting.ToRequestedDatacenter(here.IsPrimary ? request : request with { Datacenter = here.Primary }, here),
        Audit = static (log, request, _) => log.Add("set", "policy", request.Policy?.Name),
        IsOverloadExempt = true,
    };

    /// <summary>Deletes a policy. Returns its name, or an empty string if it did not exist.</summary>
    public static readonly WriteMethod<PolicyDeleteRequest, string> Delete = new(
        "ACL.PolicyDelete", RpcScheduling.ThreadPool, PolicyDeleteRequestCodec.Write, PolicyDeleteRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Redirect = static (request, here) =>
            PrimaryRouting.ToRequestedDatacenter(here.IsPrimary ? request : request with { Datacenter = here.Primary }, here),
        Audit = static (log, request, name) => log.Add("delete", "policy", AuditObjects.Or(name, AuditObjects.Shorten(request.PolicyId))),
        IsOverloadExempt = true,
    };

    public static readonly ServiceMethod<PolicyListRequest, IReadOnlyList<PolicyStub>> List = new(
        "ACL.PolicyList", MethodRoute.Read, RpcScheduling.ThreadPool,
        PolicyListRequestCodec.Write, PolicyListRequestCodec.Read,
        ReplyForm.List("Policies", PolicyStubCodec.Write, PolicyStubCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        IsOverloadExempt = true,
    };

    public static readonly ServiceMethod<PolicyBatchGetRequest, IReadOnlyList<AclPolicy>> BatchRead = new(
        "ACL.PolicyBatchRead", MethodRoute.Read, RpcScheduling.ThreadPool,
        PolicyBatchGetRequestCodec.Write, PolicyBatchGetRequestCodec.Read,
        ReplyForm.List("Policies", AclPolicyCodec.Write, AclPolicyCodec.Read))
    {
        Access = new("acl:read") { Filter = AclAuthorization.Readable },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        IsOverloadExempt = true,
    };

    /// <summary>Returns the policies of the caller's own token, for token resolution on an agent.</summary>
    public static readonly ServiceMethod<PolicyBatchGetRequest, IReadOnlyList<AclPolicy>> Resolve = new(
        "ACL.PolicyResolve", MethodRoute.Read, RpcScheduling.ThreadPool,
        PolicyBatchGetRequestCodec.Write, PolicyBatchGetRequestCodec.Read,
        ReplyForm.List("Policies", AclPolicyCodec.Write, AclPolicyCodec.Read))
    {
        Access = new("those of the token itself") { IsByService = true },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        IsOverloadExempt = true,
    };
}
