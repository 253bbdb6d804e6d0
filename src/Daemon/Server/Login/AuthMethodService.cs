using System.Diagnostics;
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
        .Serve(LoginCalls.SetMethod, request => SetAsync(request.AuthMethod).MeasuredAsync(_stored.Written, Stopwatch.GetTimestamp()))
        .Serve(LoginCalls.DeleteMethod, request =>
            DeleteAsync(request.AuthMethodName).MeasuredAsync(_stored.Deleted, Stopwatch.GetTimestamp()))
        .Serve(LoginCalls.ListMethods, ListAsync);

    private ValueTask<RpcResult<IReadOnlyList<AuthMethodStub>>> ListAsync(AuthMethodListRequest request) =>
        acl.Queries.RunAsync(request, 0, static (ClusterState state, int _, WatchSet? watches) =>
        {
            QueryResult<IReadOnlyList<AclAuthMethod>> found = state.AclAuthMethods(watches);
            return new QueryOutcome<IReadOnlyList<AuthMethodStub>>(found.Index, [.. found.Value.Select(AuthMethodStub.Of)]);
        });

    private async ValueTask<RpcResult<AclAuthMethod>> SetAsync(AclAuthMethod method)
    {
        if (CheckName(method.Name) is { } misnamed) return RpcResult<AclAuthMethod>.Fail(misnamed);
        if (_stored.Find(method.Name) is { } stored)
        {
            if (method.Type.Length == 0) method = method with { Type = stored.Type };
            else if (method.Type != stored.Type) return RpcResult<AclAuthMethod>.Fail("the Type field of an Auth Method is immutable");
        }

        if (Check(method) is { } fault) return RpcResult<AclAuthMethod>.Fail(fault);
        if ((await methods.CreateAsync(method)).Error is { } unusable) return RpcResult<AclAuthMethod>.Fail(Invalid + unusable);
        return await _stored.StoreAsync(method.Name, new AclAuthMethodSetRequest([method]), AclCommandCodec.Encode);
    }

    private async ValueTask<RpcResult<bool>> DeleteAsync(string name)
    {
        RpcResult<AclAuthMethod?> deleted = await _stored.DeleteAsync(name, new AclAuthMethodDeleteRequest([name]), AclCommandCodec.Encode);
        if (deleted.Error is { } error) return RpcResult<bool>.Fail(error);
        methods.Forget(name);
        return deleted.Value is not null;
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
            AclAuthMethod.Global when acl.Place.IsPrimary => null,
            AclAuthMethod.Global => Invalid + "TokenLocality 'global' can only be used in the primary datacenter",
            _ => Invalid + "TokenLocality should be one of 'local' or 'global'",
        };
    }
}
