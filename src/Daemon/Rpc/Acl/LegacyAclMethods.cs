using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The legacy methods of the <c>ACL</c> service, which identify a token by its secret.</summary>
internal static class LegacyAclMethods
{
    public static readonly ServiceMethod<DcSpecificRequest, LegacyAcl> Bootstrap = new(
        "ACL.Bootstrap", MethodRoute.Leader, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.Plain(LegacyAclCodec.Write, LegacyAclCodec.Read))
    {
        Access = new("none") { IsOpen = true },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        Audit = static (log, _, _) => log.Add("bootstrap", "legacy-token", ""),
    };

    /// <summary>Writes a legacy token, and returns its secret.</summary>
    public static readonly WriteMethod<LegacyAclRequest, string> Apply = new(
        "ACL.Apply", RpcScheduling.ThreadPool, LegacyAclRequestCodec.Write, LegacyAclRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        Audit = static (log, request, _) => log.Add(request.Op, "legacy-token", request.Acl?.Name),
        IsOverloadExempt = true,
    };

    public static readonly ServiceMethod<LegacyAclGetRequest, LegacyAcl?> Get = new(
        "ACL.Get", MethodRoute.Read, RpcScheduling.ThreadPool,
        LegacyAclGetRequestCodec.Write, LegacyAclGetRequestCodec.Read,
        ReplyForm.Row("ACLs", LegacyAclCodec.Write, LegacyAclCodec.Read))
    {
        Access = new("none") { IsOpen = true },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        IsOverloadExempt = true,
    };

    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<LegacyAcl>> List = new(
        "ACL.List", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("ACLs", LegacyAclCodec.Write, LegacyAclCodec.Read))
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        IsOverloadExempt = true,
    };

    public static readonly ServiceMethod<LegacyPolicyRequest, LegacyPolicyResponse> GetPolicy = new(
        "ACL.GetPolicy", MethodRoute.Read, RpcScheduling.ThreadPool,
        LegacyPolicyRequestCodec.Write, LegacyPolicyRequestCodec.Read,
        LegacyPolicyResponseCodec.WriteReply, LegacyPolicyResponseCodec.ReadReply)
    {
        Access = new("none") { IsOpen = true },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        IsOverloadExempt = true,
    };
}
