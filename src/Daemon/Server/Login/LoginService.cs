using System.Buffers;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Login;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Login;

/// <summary>
/// Handles ACL login, which exchanges an identity provider's bearer token for an ACL token, and logout, which deletes the ACL token. Thread
/// safe.
/// </summary>
internal sealed class LoginService(AclContext acl, LoginMethods methods, TokenWriter writer)
{
    private const string Unprivileged = "Token has no privileges";

    private readonly IMetricSeries _logins = acl.Series("acl.login");
    private readonly IMetricSeries _logouts = acl.Series("acl.logout");

    public void AddTo(MethodTable table) => table
        .Serve(LoginCalls.Login, request => LoginAsync(request).MeasuredAsync(_logins, Stopwatch.GetTimestamp()))
        .Serve(LoginCalls.Logout, request =>
            acl.Commands.RunOnceAsync(request, attempt => LogoutAsync(request, attempt)).MeasuredAsync(_logouts, Stopwatch.GetTimestamp()));

    /// <summary>A retry is authenticated again before it receives the first attempt's token.</summary>
    private async ValueTask<RpcResult<AclToken>> LoginAsync(LoginRequest request)
    {
        LoginParameters login = request.Auth!;
        if (acl.State.AclAuthMethod(login.AuthMethod, null).Value is not { } method)
            return RpcResult<AclToken>.Fail($"{AccessErrors.NotFound}: auth method {GoText.Quote(login.AuthMethod)} not found");
        RpcResult<ILoginValidator> validator = await methods.PrepareAsync(method);
        if (validator.Error is { } unusable) return RpcResult<AclToken>.Fail(unusable);
        RpcResult<LoginIdentity> identity = await validator.Value.CheckAsync(login.BearerToken);
        if (identity.Error is { } rejection) return RpcResult<AclToken>.Fail(rejection);
        LoginBindings? bindings = LoginBindings.Create(acl.State, method, identity.Value, acl.Server.Datacenter, out string error);
        if (bindings is null) return RpcResult<AclToken>.Fail(error);
        if (bindings.AreNone) return RpcResult<AclToken>.Fail(AccessErrors.PermissionDenied);
        bool isGlobal = method.TokenLocality == AclAuthMethod.Global;
        if (isGlobal && !acl.Routing.IsPrimary)
            return RpcResult<AclToken>.Fail("creating global tokens via auth methods is only permitted in the primary datacenter");
        var token = new AclToken
        {
            Description = "token created via login" + Describe(login.Meta),
            Local = !isGlobal,
            AuthMethod = method.Name,
            Policies = bindings.Policies,
            Roles = bindings.Roles,
            ServiceIdentities = bindings.Services.Count > 0 ? bindings.Services : null,
            NodeIdentities = bindings.Nodes.Count > 0 ? bindings.Nodes : null,
            TemplatedPolicies = bindings.TemplatedPolicies,
            ExpirationTtlNs = method.MaxTokenTtlNs,
        };
        RpcResult<AclToken> written =
            await writer.RunOnceAsync(request, attempt => writer.WriteAsync(token, attempt, isNew: true, isLogin: true), login.BearerToken);
        // The token has no privileges if its roles and policies were deleted concurrently.
        return IsUnprivileged(written.Error ?? "")
            ? RpcResult<AclToken>.Fail(AccessErrors.PermissionDenied) : written;
    }

    private async ValueTask<RpcResult<bool>> LogoutAsync(LogoutRequest request, WriteAttempt attempt)
    {
        AclToken? token = acl.State.AclTokenBySecret(request.Token, null).Value;
        if (token is null) return RpcResult<bool>.Fail(AccessErrors.NotFound);
        if (token.AuthMethod.Length == 0) return RpcResult<bool>.Fail(AccessErrors.PermissionDenied);
        if (!acl.Routing.IsPrimary && !token.Local)
            return await acl.ForwardAsync(LoginCalls.Logout, request with { Datacenter = acl.Routing.Primary });
        var command = new AclTokenDeleteRequest([token.AccessorId]);
        return await acl.ApplyAsync(command, attempt.Returning(true)) is { } error
            ? RpcResult<bool>.Fail("Failed to apply token delete request: " + error) : true;
    }

    private static string Describe(SortedMap<string>? meta)
    {
        if (meta is not { Count: > 0 }) return "";
        var json = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(json, JsonLayout.Compact))
        {
            writer.WriteStartObject();
            foreach ((string name, string value) in meta) writer.WriteString(name, value);
            writer.WriteEndObject();
        }

        return ": " + Encoding.UTF8.GetString(json.WrittenSpan);
    }

    private static bool IsUnprivileged(string error) => error.EndsWith(Unprivileged, StringComparison.Ordinal);
}
