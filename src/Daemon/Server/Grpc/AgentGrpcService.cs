using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Http2;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>The gRPC methods that newer Consul client agents call on the RPC port, apart from subscriptions. Thread safe.</summary>
internal sealed class AgentGrpcService(RpcServices services, BlockingQuery queries, ITokenResolver tokens)
{
    public void AddTo(GrpcRouter router)
    {
        router.Add(GrpcTransferLeaderRequest.Path, GrpcTransferLeaderRequestProtobuf.Read, TransferAsync);
        new PeeringGrpcService(services, queries, tokens).AddTo(router);
    }

    private async ValueTask<GrpcStatus> TransferAsync(Http2Stream stream, GrpcTransferLeaderRequest request)
    {
        RpcResult<bool> result = await services.CallAsync(
            OperatorMethods.RaftTransferLeader, new RaftTransferLeaderRequest("", request.Id, stream.FindHeader(GrpcRouter.TokenHeader)));
        return result.Error is { } error
            ? GrpcErrors.ToStatus(error)
            : await GrpcRouter.ReplyAsync(stream, true, static (writer, success) => writer.WriteFlag(1, success));
    }
}
