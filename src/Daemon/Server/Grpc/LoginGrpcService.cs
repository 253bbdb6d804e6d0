using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Http2;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>The public <c>ACLService</c>, which translates to the RPCs <c>ACL.Login</c> and <c>ACL.Logout</c>. Thread safe.</summary>
internal sealed class LoginGrpcService(RpcServices services, string datacenter)
{
    public void AddTo(GrpcRouter router) => router
        .Add("/hashicorp.consul.acl.ACLService/Login", GrpcLoginRequestProtobuf.Read, LoginAsync)
        .Add("/hashicorp.consul.acl.ACLService/Logout", GrpcLogoutRequestProtobuf.Read, LogoutAsync);

    private async ValueTask<GrpcStatus> LoginAsync(Http2Stream stream, GrpcLoginRequest login)
    {
        if (GrpcErrors.CheckTenancy(login.Partition, login.Namespace) is { } unsupported) return new(GrpcCode.InvalidArgument, unsupported);

        // Verifying a signature must not stall the connection's read loop.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        RpcResult<AclToken> result = await services.CallAsync(LoginCalls.Login, new LoginRequest
        {
            Datacenter = Target(login.Datacenter),
            Auth = new LoginParameters { AuthMethod = login.AuthMethod, BearerToken = login.BearerToken, Meta = login.Meta },
        });

        // A login has no token, so "ACL not found" refers to the auth method.
        if (result.Error is { } error)
            return GrpcErrors.ToStatus(error, RpcErrors.IsTokenNotFound(error) ? GrpcCode.InvalidArgument : GrpcCode.Unauthenticated);
        var response = new GrpcLoginResponse(new GrpcLoginToken(result.Value.AccessorId, result.Value.SecretId));
        return await GrpcRouter.ReplyAsync(stream, response, GrpcLoginResponseProtobuf.Write);
    }

    /// <summary>Unlike the HTTP API, succeeds if the token no longer exists.</summary>
    private async ValueTask<GrpcStatus> LogoutAsync(Http2Stream stream, GrpcLogoutRequest logout)
    {
        if (logout.Token.Length == 0) return new GrpcStatus(GrpcCode.InvalidArgument, "token is required");
        RpcResult<bool> result = await services.CallAsync(
            LoginCalls.Logout, new LogoutRequest { Datacenter = Target(logout.Datacenter), Token = logout.Token });
        if (result.Error is { } error && !RpcErrors.IsTokenNotFound(error)) return GrpcErrors.ToStatus(error, GrpcCode.Internal);
        await stream.WriteAsync(GrpcFrame.Wrap([]));
        return GrpcStatus.Ok;
    }

    private string Target(string requested) => requested.Length > 0 ? requested : datacenter;
}
