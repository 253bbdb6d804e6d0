using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The token methods of the <c>ACL</c> service.</summary>
internal static class AclTokenMethods
{
    /// <summary>The prefix of the error returned once ACLs have been bootstrapped.</summary>
    public const string BootstrapDone = "ACL bootstrap no longer allowed";

    public const string LocalDisabled = "Local tokens are disabled";

    /// <summary>Creates the cluster's initial management token.</summary>
    public static readonly ServiceMethod<TokenBootstrapRequest, AclToken> Bootstrap = new(
        "ACL.BootstrapTokens", MethodRoute.Leader, RpcScheduling.ThreadPool,
        TokenBootstrapRequestCodec.Write, TokenBootstrapRequestCodec.Read, ReplyForm.Plain(AclTokenCodec.Write, AclTokenCodec.Read))
    {
        Access = new("none") { IsOpen = true },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        Audit = static (log, _, token) => log.Add("bootstrap", "token", token?.AccessorId),
    };

    public static readonly ServiceMethod<TokenGetRequest, TokenResponse> Read = new(
        "ACL.TokenRead", MethodRoute.Read, RpcScheduling.ThreadPool,
        TokenGetRequestCodec.Write, TokenGetRequestCodec.Read, TokenResponseCodec.WriteReply, TokenResponseCodec.ReadReply)
    {
        Access = new("acl:read, acl:write for secrets")
        {
            // Knowing the secret is sufficient to read the token.
            Exempts = static request => request.TokenIdType != TokenGetRequest.Accessor,
            Allows = AclAuthorization.MayRead,
            Filter = AclAuthorization.Redact,
        },
        Redirect = PrimaryRouting.Tokens,
        IsOverloadExempt = true,
    };

    /// <summary>Creates or updates a token, and returns it as stored.</summary>
    public static readonly WriteMethod<TokenSetRequest, AclToken> Set = new(
        "ACL.TokenSet", RpcScheduling.ThreadPool,
        TokenSetRequestCodec.Write, TokenSetRequestCodec.Read, ReplyForm.Plain(AclTokenCodec.Write, AclTokenCodec.Read))
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Redirect = RedirectSet,
        Audit = static (log, request, token) =>
            log.Add("set", "token", token?.AccessorId ?? AuditObjects.Shorten(request.AclToken?.AccessorId)),
        IsOverloadExempt = true,
    };

    /// <summary>Creates and returns a new token with the same permissions.</summary>
    public static readonly WriteMethod<TokenSetRequest, AclToken> Clone = new(
        "ACL.TokenClone", RpcScheduling.ThreadPool,
        TokenSetRequestCodec.Write, TokenSetRequestCodec.Read, ReplyForm.Plain(AclTokenCodec.Write, AclTokenCodec.Read))
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Redirect = static (request, here) =>
            PrimaryRouting.ToRequestedDatacenter(here.KeepsTokens ? request : request with { Datacenter = here.Primary }, here),
        Audit = static (log, request, token) =>
        {
            log.Add("clone", "token", token is null ? AuditObjects.Shorten(request.AclToken?.AccessorId) : request.AclToken.AccessorId);
            if (token is not null) log.Add("create", "token", token.AccessorId);
        },
        IsOverloadExempt = true,
    };

    /// <summary>Deletes a token. Returns its accessor ID, or an empty string if it did not exist.</summary>
    public static readonly WriteMethod<TokenDeleteRequest, string> Delete = new(
        "ACL.TokenDelete", RpcScheduling.ThreadPool, TokenDeleteRequestCodec.Write, TokenDeleteRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Redirect = static (request, here) =>
            PrimaryRouting.ToRequestedDatacenter(here.KeepsTokens ? request : request with { Datacenter = here.Primary }, here),
        Audit = static (log, request, accessor) =>
            log.Add("delete", "token", AuditObjects.Or(accessor, AuditObjects.Shorten(request.TokenId))),
        IsOverloadExempt = true,
    };

    public static readonly ServiceMethod<TokenListRequest, IReadOnlyList<TokenStub>> List = new(
        "ACL.TokenList", MethodRoute.Read, RpcScheduling.ThreadPool,
        TokenListRequestCodec.Write, TokenListRequestCodec.Read,
        ReplyForm.List("Tokens", TokenStubCodec.Write, TokenStubCodec.Read))
    {
        Access = new("acl:read, acl:write for secrets") { Allows = AclAuthorization.MayRead, Filter = AclAuthorization.Redact },
        Redirect = RedirectList,
        IsOverloadExempt = true,
    };

    public static readonly ServiceMethod<TokenBatchGetRequest, TokenBatchResponse> BatchRead = new(
        "ACL.TokenBatchRead", MethodRoute.Read, RpcScheduling.ThreadPool,
        TokenBatchGetRequestCodec.Write, TokenBatchGetRequestCodec.Read,
        TokenBatchResponseCodec.WriteReply, TokenBatchResponseCodec.ReadReply)
    {
        Access = new("acl:read, acl:write for secrets") { Filter = AclAuthorization.Redact },
        Redirect = PrimaryRouting.Tokens,
        IsOverloadExempt = true,
    };

    /// <summary>Checks a list of permissions against the caller's token.</summary>
    public static readonly ServiceMethod<AccessChecksRequest, IReadOnlyList<AccessCheckResult>> Authorize = new(
        "ACL.Authorize", MethodRoute.Read, RpcScheduling.ThreadPool,
        AccessChecksRequestCodec.Write, AccessChecksRequestCodec.Read,
        ReplyForm.Plain<IReadOnlyList<AccessCheckResult>>(
            static (writer, results) => MsgPackCollections.WriteList(writer, results, AccessCheckResultCodec.Write),
            static (ref reader) => MsgPackCollections.ReadList(ref reader, AccessCheckResultCodec.Read) ?? []))
    {
        Access = new("those of the token itself") { IsByService = true },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        IsOverloadExempt = true,
    };

    private static RpcResult<TokenSetRequest> RedirectSet(TokenSetRequest request, PrimaryRouting here)
    {
        if (!here.IsEnabled) return RpcResult<TokenSetRequest>.Fail(AccessErrors.Disabled);
        if (!request.AclToken.Local) return request with { Datacenter = here.Primary };
        return here.KeepsTokens ? request : RpcResult<TokenSetRequest>.Fail(LocalDisabled);
    }

    /// <summary>Routes a token list request. If this datacenter stores no tokens, only the primary's global tokens are listed.</summary>
    private static RpcResult<TokenListRequest> RedirectList(TokenListRequest request, PrimaryRouting here)
    {
        if (here.IsEnabled && !here.KeepsTokens && request.Datacenter != here.Primary)
        {
            request.IncludeLocal = false;
            request.IncludeGlobal = true;
        }

        return PrimaryRouting.Tokens(request, here);
    }

    public static bool IsBootstrapDone(string error) => error.Contains(BootstrapDone, StringComparison.Ordinal);
}
