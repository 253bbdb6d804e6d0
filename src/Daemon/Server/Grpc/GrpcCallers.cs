using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Http2;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>Checks the callers of the public gRPC methods that need a token, but no permission.</summary>
internal static class GrpcCallers
{
    /// <summary>How often a stream checks its token.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>Requires any valid token except the anonymous one. Returns null if the caller may proceed.</summary>
    public static async ValueTask<GrpcStatus?> CheckAsync(IServerContext server, Http2Stream stream)
    {
        if (server.FenceReason is { } fenced) return new GrpcStatus(GrpcCode.Unavailable, fenced);
        ResolvedToken caller = await server.Tokens.ResolveAsync(stream.FindHeader(GrpcRouter.TokenHeader));
        if (caller.Error is { } error) return GrpcErrors.ToStatus(error, GrpcCode.Unauthenticated);
        return caller.IsAnonymous
            ? new GrpcStatus(GrpcCode.Unauthenticated, $"this method needs an ACL token in the metadata field {GrpcRouter.TokenHeader}")
            : null;
    }
}
