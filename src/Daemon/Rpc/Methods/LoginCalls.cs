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
        Place = PlaceOf,
    };

    public static readonly ServiceMethod<AuthMethodSetRequest, AclAuthMethod> SetMethod = new(
        "ACL.AuthMethodSet", MethodRoute.Write, RpcScheduling.ThreadPool,
        AuthMethodSetRequestCodec.Write, AuthMethodSetRequestCodec.Read,
        ReplyForm.Plain(AclAuthMethodCodec.Write, AclAuthMethodCodec.Read))
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Place = PlaceOf,
    };

    /// <summary>Deletes an auth method. Returns whether it existed.</summary>
    public static readonly ServiceMethod<AuthMethodDeleteRequest, bool> DeleteMethod = new(
        "ACL.AuthMethodDelete", MethodRoute.Write, RpcScheduling.ThreadPool,
        AuthMethodDeleteRequestCodec.Write, AuthMethodDeleteRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Place = PlaceOf,
    };

    public static readonly ServiceMethod<AuthMethodListRequest, IReadOnlyList<AuthMethodStub>> ListMethods = new(
        "ACL.AuthMethodList", MethodRoute.Read, RpcScheduling.ThreadPool,
        AuthMethodListRequestCodec.Write, AuthMethodListRequestCodec.Read,
        ReplyForm.List("AuthMethods", AuthMethodStubCodec.Write, AuthMethodStubCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Place = PlaceOf,
    };

    public static readonly ServiceMethod<BindingRuleGetRequest, AclBindingRule?> ReadRule = new(
        "ACL.BindingRuleRead", MethodRoute.Read, RpcScheduling.ThreadPool,
        BindingRuleGetRequestCodec.Write, BindingRuleGetRequestCodec.Read,
        ReplyForm.Optional("BindingRule", AclBindingRuleCodec.Write, AclBindingRuleCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Place = PlaceOf,
    };

    public static readonly ServiceMethod<BindingRuleSetRequest, AclBindingRule> SetRule = new(
        "ACL.BindingRuleSet", MethodRoute.Write, RpcScheduling.ThreadPool,
        BindingRuleSetRequestCodec.Write, BindingRuleSetRequestCodec.Read,
        ReplyForm.Plain(AclBindingRuleCodec.Write, AclBindingRuleCodec.Read))
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Place = PlaceOf,
    };

    /// <summary>Deletes a binding rule. Returns whether it existed.</summary>
    public static readonly ServiceMethod<BindingRuleDeleteRequest, bool> DeleteRule = new(
        "ACL.BindingRuleDelete", MethodRoute.Write, RpcScheduling.ThreadPool,
        BindingRuleDeleteRequestCodec.Write, BindingRuleDeleteRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Place = PlaceOf,
    };

    public static readonly ServiceMethod<BindingRuleListRequest, IReadOnlyList<AclBindingRule>> ListRules = new(
        "ACL.BindingRuleList", MethodRoute.Read, RpcScheduling.ThreadPool,
        BindingRuleListRequestCodec.Write, BindingRuleListRequestCodec.Read,
        ReplyForm.List("BindingRules", AclBindingRuleCodec.Write, AclBindingRuleCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Place = PlaceOf,
    };

    public static readonly ServiceMethod<LoginRequest, AclToken> Login = new(
        "ACL.Login", MethodRoute.Write, RpcScheduling.ThreadPool,
        LoginRequestCodec.Write, LoginRequestCodec.Read, ReplyForm.Plain(AclTokenCodec.Write, AclTokenCodec.Read))
    {
        Access = new("none") { IsOpen = true },
        Place = static (request, here) => PlaceOf(request, here) is { Error: not null } refused ? refused
            : request.Auth is null ? RpcResult<LoginRequest>.Fail("Invalid Login request: Missing auth parameters")
            : request.Token.Length > 0 ? RpcResult<LoginRequest>.Fail("do not provide a token when logging in") : request,
    };

    public static readonly ServiceMethod<LogoutRequest, bool> Logout = new(
        "ACL.Logout", MethodRoute.Write, RpcScheduling.ThreadPool,
        LogoutRequestCodec.Write, LogoutRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("none") { IsOpen = true },
        Place = static (request, here) => PlaceOf(request, here) is { Error: not null } refused ? refused
            : request.Token.Length == 0 ? RpcResult<LogoutRequest>.Fail(AccessErrors.NotFound) : request,
    };

    /// <summary>
    /// Routes a login RPC. Auth methods and binding rules are local to each datacenter, and require that it can store tokens.
    /// </summary>
    private static RpcResult<T> PlaceOf<T>(T request, PrimaryRouting here)
        where T : IDatacenterRequest =>
        here.IsEnabled && !here.KeepsTokens ? RpcResult<T>.Fail(NeedsTokens) : PrimaryRouting.Asked(request, here);
}
