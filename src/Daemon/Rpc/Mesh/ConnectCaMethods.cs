using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>ConnectCA</c> RPC service.</summary>
internal static class ConnectCaMethods
{
    public const string RateLimited = "Rate limit reached, try again later";

    public const string StateIsReadOnly = "CA Provider State is read-only";

    /// <summary>How a server's report names the active root when only a rotation solves its problem.</summary>
    public const string RootName = "the root certificate";

    public static readonly ServiceMethod<DcSpecificRequest, IndexedCARoots> Roots = new(
        "ConnectCA.Roots", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, IndexedCARootsCodec.WriteReply, IndexedCARootsCodec.ReadReply)
    {
        Access = new("none") { IsOpen = true },
        Redirect = PrimaryRouting.Mesh,
    };

    /// <summary>Returns the CA configuration, including any configured private key.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, CAConfiguration> ConfigurationGet = new(
        "ConnectCA.ConfigurationGet", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.Plain(CAConfigurationCodec.Write, CAConfigurationCodec.Read))
    {
        Access = new("operator:write") { Allows = static (authorizer, _) => authorizer.MayWrite(AccessResource.Operator) },
        Redirect = PrimaryRouting.Mesh,
    };

    public static readonly WriteMethod<CARequest, bool> ConfigurationSet = new(
        "ConnectCA.ConfigurationSet", RpcScheduling.ThreadPool, CARequestCodec.Write, CARequestCodec.Read, ReplyForm.Nil)
    {
        Access = new("operator:write") { Allows = static (authorizer, _) => authorizer.MayWrite(AccessResource.Operator) },
        Redirect = PrimaryRouting.Mesh,
        Audit = static (log, _, _) => log.Add("set", "ca-configuration", ""),
    };

    public static readonly WriteMethod<CASignRequest, IssuedCert> Sign = new(
        "ConnectCA.Sign", RpcScheduling.ThreadPool,
        CASignRequestCodec.Write, CASignRequestCodec.Read, ReplyForm.Plain(IssuedCertCodec.Write, IssuedCertCodec.Read))
    {
        Access = new("service:write or node:write") { IsByService = true },
        Redirect = PrimaryRouting.Mesh,
        // A certificate whose reply is lost only uses up a serial number.
        IsRepeatableWrite = true,
        Audit = static (log, _, issued) => log.Add("sign", "certificate", AuditObjects.Or(issued?.ServiceUri, issued?.AgentUri)),
    };

    /// <summary>Signs an intermediate certificate for the leader of another datacenter, and returns it as PEM.</summary>
    public static readonly WriteMethod<CASignRequest, string> SignIntermediate = new(
        "ConnectCA.SignIntermediate", RpcScheduling.ThreadPool, CASignRequestCodec.Write, CASignRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("operator:write") { Allows = static (authorizer, _) => authorizer.MayWrite(AccessResource.Operator) },
        Redirect = PrimaryRouting.Mesh,
        Audit = static (log, _, _) => log.Add("sign", "intermediate-certificate", ""),
    };

    public static bool IsRateLimited(string error) => error.EndsWith(RateLimited, StringComparison.Ordinal);

    public static bool IsStateReadOnly(string error) => error.EndsWith(StateIsReadOnly, StringComparison.Ordinal);
}
