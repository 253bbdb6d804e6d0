using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Forwards snapshot saves and restores to other datacenters. Fails over to the next server only if dialing fails, because once connected,
/// a snapshot may be in flight. Thread safe.
/// </summary>
/// <param name="isLocalToken">Whether a token is local to this datacenter. Local tokens are not forwarded.</param>
internal sealed class DatacenterSnapshots(IDatacenterRoutes routes, SnapshotCaller caller, Func<string, bool>? isLocalToken = null)
{
    public async ValueTask<RpcResult<Stream>> SaveAsync(DcSpecificRequest request)
    {
        (TcpConnection? connection, string? error) = await ConnectAsync(request);
        return connection is null ? RpcResult<Stream>.Fail(error!) : await caller.SaveAsync(connection, request);
    }

    public async ValueTask<RpcResult<IReadOnlyList<string>>> RestoreAsync(DcSpecificRequest request, Stream archive)
    {
        (TcpConnection? connection, string? error) = await ConnectAsync(request);
        return connection is null ? RpcResult<IReadOnlyList<string>>.Fail(error!) : await caller.RestoreAsync(connection, request, archive);
    }

    private async ValueTask<(TcpConnection? Connection, string? Error)> ConnectAsync(DcSpecificRequest request)
    {
        string? error = null;
        if (isLocalToken?.Invoke(request.Token) == true) request.Token = "";
        for (int tried = 1; ; tried++)
        {
            RouteChoice choice = routes.Next(request.Datacenter);
            // Snapshot operations report an unreachable datacenter with the same error as an unknown datacenter.
            if (choice.Server is not { } server) return (null, error ?? RpcErrors.NoPathToDatacenter);
            DialResult dialed = await caller.DialAsync(server, request.Cancellation);
            if (dialed.Connection is { } connection) return (connection, null);
            error = dialed.Error!;
            if (request.Cancellation.IsCancellationRequested) return (null, error);
            routes.NotifyFailed(server);
            if (tried >= choice.Servers) return (null, error);
        }
    }
}
