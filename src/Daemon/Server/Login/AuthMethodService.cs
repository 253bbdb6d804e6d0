using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Login;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Login;

/// <summary>The RPCs that read and write auth methods. Thread safe.</summary>
internal sealed class AuthMethodService(AclContext acl, LoginMethods methods)
{
    private const string Invalid = "Invalid Auth Method: ";

    private static readonly TimeSpan TtlMin = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan TtlMax = TimeSpan.FromHours(24);

    private readonly AclObjects<AclAuthMethod> _stored = new(
        acl, "auth method", static (state, name, watches) => state.AclAuthMethod(name, watches), hasUuid: false);

    public void AddTo(MethodTable table) => table
        .Serve(LoginCalls.ReadMethod, request => _stored.ReadAsync(request, request.AuthMethodName))
        .Serve(LoginCalls.SetMethod, SetOnceAsync)
        .Serve(LoginCalls.DeleteMethod, request =>
            _stored.DeleteOnceAsync(request, attempt => DeleteAsync(request.AuthMethodName, attempt)))
        .Serve(LoginCalls.ListMethods, ListAsync);

    private ValueTask<RpcResult<IReadOnlyList<AuthMethodStub>>> ListAsync(AuthMethodListRequest request) =>
        acl.Queries.RunAsync(request, 0, static (ClusterState state, int _, WatchSet? watches) =>
        {
            QueryResult<IReadOnlyList<AclAuthMethod>> found = state.AclAuthMethods(watches);
            return new QueryOutcome<IReadOnlyList<AuthMethodStub>>(found.Index, [.. found.Value.Select(AuthMethodStub.From)]);
        });

    /// <summary>A retained reply lacks the configuration, which may hold secrets. The retry carries the same configuration.</summary>
    private async ValueTask<RpcResult<AclAuthMethod>> SetOnceAsync(AuthMethodSetRequest request)
    {
        RpcResult<AclAuthMethod> result = await _stored.SetOnceAsync(request, attempt => SetAsync(request.AuthMethod, attempt));
        return result is { Error: null, Value.Config: null } ? result.Value with { Config = request.AuthMethod.Config } : result;
    }

    private async ValueTask<RpcResult<AclAuthMethod>> SetAsync(AclAuthMethod method, WriteAttempt attempt)
    {
        if (CheckName(method.Name) is { } misnamed) return RpcResult<AclAuthMethod>.Fail(misnamed);
        if (_stored.Find(method.Name) is { } stored)
        {
            if (method.Type.Length == 0) method = method with { Type = stored.Type };
            else if (method.Type != stored.Type) return RpcResult<AclAuthMethod>.Fail("the Type field of an Auth Method is immutable");
        }

        if (Check(method) is { } error) return RpcResult<AclAuthMethod>.Fail(error);
        if ((await methods.CreateAsync(method)).Error is { } unusable) return RpcResult<AclAuthMethod>.Fail(Invalid + unusable);
        return await _stored.StoreAsync(method.Name, new AclAuthMethodSetRequest([method]), attempt);
    }

    private async ValueTask<RpcResult<bool>> DeleteAsync(string name, WriteAttempt attempt)
    {
        RpcResult<bool> deleted = await _stored.DeleteAsync(
            name, new AclAuthMethodDeleteRequest([name]), attempt, static method => method is not null);
        if (deleted.Error is null) methods.Forget(name);
        return deleted;
    }

    private static string? CheckName(string name)
    {
        if (name.Length == 0) return Invalid + "no Name is set";
        return AclNames.IsAuthMethodName(name)
            ? null : Invalid + "invalid Name. Only alphanumeric characters, '-' and '_' are allowed";
    }

    private string? Check(AclAuthMethod method)
    {
        if (LoginMethods.CheckType(method.Type) is { } unknown) return unknown;
        TimeSpan ttl = GoDuration.ToTimeSpan(method.MaxTokenTtlNs);
        if (method.MaxTokenTtlNs != 0 && ttl > TtlMax)
            return $"MaxTokenTTL {GoDuration.Format(ttl)} cannot be more than {GoDuration.Format(TtlMax)}";
        if (method.MaxTokenTtlNs != 0 && ttl < TtlMin)
            return $"MaxTokenTTL {GoDuration.Format(ttl)} cannot be less than {GoDuration.Format(TtlMin)}";
        return method.TokenLocality switch
        {
            "" or "local" => null,
            AclAuthMethod.Global when acl.Routing.IsPrimary => null,
            AclAuthMethod.Global => Invalid + "TokenLocality 'global' can only be used in the primary datacenter",
            _ => Invalid + "TokenLocality should be one of 'local' or 'global'",
        };
    }
}
