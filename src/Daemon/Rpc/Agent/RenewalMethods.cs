using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The RPCs of <c>auto_renew</c>, whose caller's certificate may have expired. Replies are PEM.</summary>
internal static class RenewalMethods
{
    public const string Denied = $"{AccessErrors.PermissionDenied}: the agent token needs node:write on its node";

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
}
