using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Repeats <c>Operator.RaftTransferLeader</c> as a gRPC call if the servers do not know the RPC, because Consul's servers have only that
/// call. Passes all other methods through. Thread safe.
/// </summary>
internal sealed class GrpcLeaderTransfer(IMethodBinder methods, ServerList servers, TcpDialer dialer, TimeProvider time) : IMethodBinder
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    public Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) =>
        ReferenceEquals(method, OperatorMethods.RaftTransferLeader)
            ? (Func<TRequest, ValueTask<RpcResult<TReply>>>)(Delegate)TransferAsync : methods.Bind(method);

    private async ValueTask<RpcResult<bool>> TransferAsync(RaftTransferLeaderRequest request)
    {
        RpcResult<bool> result = await methods.Bind(OperatorMethods.RaftTransferLeader)(request);
        if (result.Error is not { } error || !RpcErrors.IsUnknownMethod(error) || servers.Head is not { } server) return result;
        // The gRPC call cannot name another datacenter.
        if (request.Datacenter.Length > 0 && request.Datacenter != server.Datacenter) return result;
        GrpcStatus status = await CallAsync(server, request);
        return status.Code switch
        {
            GrpcCode.Ok => RpcResult<bool>.Ok(true),
            GrpcCode.Unimplemented => result,
            _ => RpcResult<bool>.Fail(status.ToString()),
        };
    }

    private async Task<GrpcStatus> CallAsync(RpcServerAddress server, RaftTransferLeaderRequest request)
    {
        using var timeout = new CancellationTokenSource(s_timeout, time);
        using var client = new HttpMessageInvoker(new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = (_, cancellation) => ConnectAsync(server, cancellation),
        });
        byte[] frame =
            GrpcFrame.Encode(new ProtobufWriter(), new GrpcTransferLeaderRequest(request.Id), GrpcTransferLeaderRequestProtobuf.Write);
        using HttpRequestMessage call = SubscriptionCall.Request("leader", frame);
        call.RequestUri = new Uri(call.RequestUri!, GrpcTransferLeaderRequest.Path);
        call.Headers.TryAddWithoutValidation(GrpcRouter.TokenHeader, request.Token);
        try
        {
            using HttpResponseMessage response = await client.SendAsync(call, timeout.Token);
            await response.Content.CopyToAsync(Stream.Null, timeout.Token);
            return SubscriptionCall.GetStatus(response);
        }
        catch (Exception ex) when (ex is HttpRequestException or IOException or OperationCanceledException)
        {
            return new GrpcStatus(GrpcCode.Unavailable, ex.GetBaseException().Message);
        }
    }

    private async ValueTask<Stream> ConnectAsync(RpcServerAddress server, CancellationToken cancellation)
    {
        DialResult dialed = await dialer.DialAsync(server.EndPoint, server.Datacenter, ProtocolMode.Grpc, cancellation);
        return dialed.Connection is { } connection
            ? new ServerStream(connection, onRejected: static () => { }, onClosed: static () => { })
            : throw new HttpRequestException(dialed.Error);
    }
}
