using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The service <c>ACL</c>: policies. They are written in the primary datacenter.</summary>
internal static class AclPolicyMethods
{
    public static readonly ServiceMethod<PolicyGetRequest, AclPolicy?> Read = new(
        "ACL.PolicyRead", MethodRoute.Read, RpcScheduling.ThreadPool,
        PolicyGetRequestCodec.Write, PolicyGetRequestCodec.Read,
        ReplyForm.Optional("Policy", AclPolicyCodec.Write, AclPolicyCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Place = PrimaryRouting.Asked,
    };

    /// <summary>Answers the policy as it was stored.</summary>
    public static readonly ServiceMethod<PolicySetRequest, AclPolicy> Set = new(
        "ACL.PolicySet", MethodRoute.Write, RpcScheduling.ThreadPool,
        PolicySetRequestCodec.Write, PolicySetRequestCodec.Read, ReplyForm.Plain(AclPolicyCodec.Write, AclPolicyCodec.Read))
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Place = static (request, here) => PrimaryRouting.Asked(here.IsPrimary ? request : request with { Datacenter = here.Primary }, here),
    };

    /// <summary>Answers the name, nothing when there was no such policy.</summary>
    public static readonly ServiceMethod<PolicyDeleteRequest, string> Delete = new(
        "ACL.PolicyDelete", MethodRoute.Write, RpcScheduling.ThreadPool,
        PolicyDeleteRequestCodec.Write, PolicyDeleteRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Place = static (request, here) => PrimaryRouting.Asked(here.IsPrimary ? request : request with { Datacenter = here.Primary }, here),
    };

    public static readonly ServiceMethod<PolicyListRequest, IReadOnlyList<PolicyStub>> List = new(
        "ACL.PolicyList", MethodRoute.Read, RpcScheduling.ThreadPool,
        PolicyListRequestCodec.Write, PolicyListRequestCodec.Read,
        ReplyForm.List("Policies", PolicyStubCodec.Write, PolicyStubCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Place = PrimaryRouting.Asked,
    };

    public static readonly ServiceMethod<PolicyBatchGetRequest, IReadOnlyList<AclPolicy>> BatchRead = new(
        "ACL.PolicyBatchRead", MethodRoute.Read, RpcScheduling.ThreadPool,
        PolicyBatchGetRequestCodec.Write, PolicyBatchGetRequestCodec.Read,
        ReplyForm.List("Policies", AclPolicyCodec.Write, AclPolicyCodec.Read))
    {
        Access = new("acl:read") { Filter = AclAuthorization.Readable },
        Place = PrimaryRouting.Asked,
    };

    /// <summary>Policies of the caller's own token, for the agent that resolves it.</summary>
    public static readonly ServiceMethod<PolicyBatchGetRequest, IReadOnlyList<AclPolicy>> Resolve = new(
        "ACL.PolicyResolve", MethodRoute.Read, RpcScheduling.ThreadPool,
        PolicyBatchGetRequestCodec.Write, PolicyBatchGetRequestCodec.Read,
        ReplyForm.List("Policies", AclPolicyCodec.Write, AclPolicyCodec.Read))
    {
        Access = new("those of the token itself") { IsByService = true },
        Place = PrimaryRouting.Asked,
    };
}
