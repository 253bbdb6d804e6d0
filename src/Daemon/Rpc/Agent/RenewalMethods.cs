using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The RPCs of <c>auto_renew</c> and of join tokens, whose caller may lack a valid certificate. Text replies are PEM.</summary>
internal static class RenewalMethods
{
    public const string Denied = $"{AccessErrors.PermissionDenied}: the agent token needs node:write on its node";
    public const string UnknownJoinToken = $"{AccessErrors.PermissionDenied}: the request has neither a join token nor a host token";

    public static readonly InsecureMethod<CaHistoryRequest, string> History = new(
        "AutoRenew.History", CaHistoryRequestCodec.Write, CaHistoryRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("none") { IsOpen = true },
        // Reads are not audited.
        Audit = null,
    };

    public static readonly InsecureMethod<RenewalRequest, string> Renew = new(
        "AutoRenew.Renew", RenewalRequestCodec.Write, RenewalRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("node:write")
        {
            Allows = static (authorizer, request) => authorizer.MayWrite(AccessResource.Node, request.Node),
            DeniedError = Denied,
        },
        Audit = static (log, request, _) => log.Add("renew", "certificate", request.Node),
    };

    public static readonly InsecureMethod<HostJoinRequest, HostJoinReply> Join = new(
        "AutoRenew.Join", HostJoinRequestCodec.Write, HostJoinRequestCodec.Read,
        ReplyForm.Plain(HostJoinReplyCodec.Write, HostJoinReplyCodec.Read))
    {
        Access = new("a join token, the node's host token, or a server's certificate") { IsOpen = true },
        Audit = static (log, request, _) => log.Add("join", "node", request.Node),
    };

    public static bool IsUnknownJoinToken(string error) => RpcErrors.HasCause(error, UnknownJoinToken);
}
