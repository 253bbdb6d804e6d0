using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Http2;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>Checks the callers of the public gRPC methods that need a token, but no permission. Thread safe.</summary>
internal sealed class GrpcCallers(IServerContext server, LeaderGate gate)
{
    /// <summary>How often a stream checks a token that this server does not store.</summary>
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Requires any valid token except the anonymous one. Returns null if the caller may proceed.</summary>
    public async ValueTask<GrpcStatus?> CheckAsync(Http2Stream stream) => (await ResolveAsync(stream)).Rejection;

    /// <summary>Serves a stream until it is cancelled, its token becomes invalid, or the server is fenced.</summary>
    /// <param name="sendAndWait">Sends the value if it has changed, and returns when it may have changed again or on cancellation.</param>
    public async ValueTask<GrpcStatus> WatchAsync(Http2Stream stream, Func<CancellationToken, Task> sendAndWait)
    {
        while (!stream.Aborted.IsCancellationRequested)
        {
            using var wake = CancellationTokenSource.CreateLinkedTokenSource(stream.Aborted, gate.Changes.GetToken(gate.Changes.Version));
            (ResolvedToken? caller, GrpcStatus? rejection) = await ResolveAsync(stream);
            if (rejection is { } status) return status;
            Task value = sendAndWait(wake.Token);
            if (server.Tokens.IsEnabled)
            {
                await Task.WhenAny(
                    value, server.Tokens.WaitForChange(caller!, wake.Token) ?? Task.Delay(s_pollInterval, server.Time, wake.Token));
                await wake.CancelAsync();
            }

            await value;
        }

        return new GrpcStatus(GrpcCode.Canceled, RpcErrors.Canceled);
    }

    private async ValueTask<(ResolvedToken? Caller, GrpcStatus? Rejection)> ResolveAsync(Http2Stream stream)
    {
        if (server.FenceReason is { } fenced) return (null, new GrpcStatus(GrpcCode.Unavailable, fenced));
        ResolvedToken caller = await server.Tokens.ResolveAsync(stream.FindHeader(GrpcRouter.TokenHeader));
        if (caller.Error is { } error) return (null, GrpcErrors.ToStatus(error, GrpcCode.Unauthenticated));
        return caller.IsAnonymous
            ? (null, new(GrpcCode.Unauthenticated, $"this method needs an ACL token in the metadata field {GrpcRouter.TokenHeader}"))
            : (caller, null);
    }
}
