using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The login methods of the <c>ACL</c> service: auth methods, binding rules, login and logout.</summary>
internal static class LoginCalls
{
    public const string NeedsTokens = "Token replication is required for auth methods to function";

    public static readonly ServiceMethod<AuthMethodGetRequest, AclAuthMethod?> ReadMethod = new(
        "ACL.AuthMethodRead", MethodRoute.Read, RpcScheduling.ThreadPool,
        AuthMethodGetRequestCodec.Write, AuthMethodGetRequestCodec.Read,
        ReplyForm.Optional("AuthMethod", AclAuthMethodCodec.Write, AclAuthMethodCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Redirect = Redirect,
        IsOverloadExempt = true,
    };

    public static readonly WriteMethod<AuthMethodSetRequest, AclAuthMethod> SetMethod = new(
        "ACL.AuthMethodSet", RpcScheduling.ThreadPool, AuthMethodSetRequestCodec.Write, AuthMethodSetRequestCodec.Read,
        ReplyForm.Plain(AclAuthMethodCodec.Write, AclAuthMethodCodec.Read))
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Redirect = Redirect,
        Audit = static (log, request, _) => log.Add("set", "auth-method", request.AuthMethod?.Name),
        IsOverloadExempt = true,
    };

    /// <summary>Deletes an auth method. Returns whether it existed.</summary>
    public static readonly WriteMethod<AuthMethodDeleteRequest, bool> DeleteMethod = new(
        "ACL.AuthMethodDelete", RpcScheduling.ThreadPool,
        AuthMethodDeleteRequestCodec.Write, AuthMethodDeleteRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Redirect = Redirect,
        Audit = static (log, request, _) => log.Add("delete", "auth-method", request.AuthMethodName),
        IsOverloadExempt = true,
    };

    public static readonly ServiceMethod<AuthMethodListRequest, IReadOnlyList<AuthMethodStub>> ListMethods = new(
        "ACL.AuthMethodList", MethodRoute.Read, RpcScheduling.ThreadPool,
        AuthMethodListRequestCodec.Write, AuthMethodListRequestCodec.Read,
        ReplyForm.List("AuthMethods", AuthMethodStubCodec.Write, AuthMethodStubCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Redirect = Redirect,
        IsOverloadExempt = true,
    };

    public static readonly ServiceMethod<BindingRuleGetRequest, AclBindingRule?> ReadRule = new(
        "ACL.BindingRuleRead", MethodRoute.Read, RpcScheduling.ThreadPool,
        BindingRuleGetRequestCodec.Write, BindingRuleGetRequestCodec.Read,
        ReplyForm.Optional("BindingRule", AclBindingRuleCodec.Write, AclBindingRuleCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Redirect = Redirect,
        IsOverloadExempt = true,
    };

    public static readonly WriteMethod<BindingRuleSetRequest, AclBindingRule> SetRule = new(
        "ACL.BindingRuleSet", RpcScheduling.ThreadPool, BindingRuleSetRequestCodec.Write, BindingRuleSetRequestCodec.Read,
        ReplyForm.Plain(AclBindingRuleCodec.Write, AclBindingRuleCodec.Read))
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Redirect = Redirect,
        Audit = static (log, request, rule) => log.Add("set", "binding-rule", rule?.Id ?? AuditObjects.Shorten(request.BindingRule?.Id)),
        IsOverloadExempt = true,
    };

    /// <summary>Deletes a binding rule. Returns whether it existed.</summary>
    public static readonly WriteMethod<BindingRuleDeleteRequest, bool> DeleteRule = new(
        "ACL.BindingRuleDelete", RpcScheduling.ThreadPool,
        BindingRuleDeleteRequestCodec.Write, BindingRuleDeleteRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Redirect = Redirect,
        Audit = static (log, request, existed) =>
            log.Add("delete", "binding-rule", existed ? request.BindingRuleId : AuditObjects.Shorten(request.BindingRuleId)),
        IsOverloadExempt = true,
    };

    public static readonly ServiceMethod<BindingRuleListRequest, IReadOnlyList<AclBindingRule>> ListRules = new(
        "ACL.BindingRuleList", MethodRoute.Read, RpcScheduling.ThreadPool,
        BindingRuleListRequestCodec.Write, BindingRuleListRequestCodec.Read,
        ReplyForm.List("BindingRules", AclBindingRuleCodec.Write, AclBindingRuleCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Redirect = Redirect,
        IsOverloadExempt = true,
    };

    public static readonly WriteMethod<LoginRequest, AclToken> Login = new(
        "ACL.Login", RpcScheduling.ThreadPool,
        LoginRequestCodec.Write, LoginRequestCodec.Read, ReplyForm.Plain(AclTokenCodec.Write, AclTokenCodec.Read))
    {
        Access = new("none") { IsOpen = true },
        Redirect = static (request, here) => Redirect(request, here) is { Error: not null } rejected ? rejected
            : request.Auth is null ? RpcResult<LoginRequest>.Fail("Invalid Login request: Missing auth parameters")
            : request.Token.Length > 0 ? RpcResult<LoginRequest>.Fail("do not provide a token when logging in") : request,
        Audit = static (log, request, token) =>
        {
            log.Add("login", "auth-method", request.Auth?.AuthMethod);
            if (token is not null) log.Add("create", "token", token.AccessorId);
        },
        Credential = static request => request.Auth?.BearerToken,
        IsOverloadExempt = true,
    };

    public static readonly WriteMethod<LogoutRequest, bool> Logout = new(
        "ACL.Logout", RpcScheduling.ThreadPool, LogoutRequestCodec.Write, LogoutRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("none") { IsOpen = true },
        Redirect = static (request, here) => Redirect(request, here) is { Error: not null } rejected ? rejected
            : request.Token.Length == 0 ? RpcResult<LogoutRequest>.Fail(AccessErrors.NotFound) : request,
        Audit = static (log, _, _) => log.Add("logout", "token", ""),
        IsOverloadExempt = true,
    };

    /// <summary>
    /// Routes a login RPC. Auth methods and binding rules are local to each datacenter, and require that it can store tokens.
    /// </summary>
    private static RpcResult<T> Redirect<T>(T request, PrimaryRouting here)
        where T : IDatacenterRequest =>
        here.IsEnabled && !here.KeepsTokens ? RpcResult<T>.Fail(NeedsTokens) : PrimaryRouting.ToRequestedDatacenter(request, here);
}
