using System.Globalization;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Streaming.Wire;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Http2;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>The gRPC methods that newer Consul client agents call on the RPC port, apart from subscriptions. Thread safe.</summary>
internal sealed class AgentGrpcService(RpcServices services, BlockingQuery queries, ITokenResolver tokens, RequestLimiter requests)
{
    private const string Peering = "/hashicorp.consul.internal.peering.PeeringService/";

    /// <summary>The index of a list that never changes.</summary>
    private const ulong EmptyIndex = 1;

    private static readonly byte[] s_emptyListHead = HeaderEncoder.EncodeResponse(
        GrpcRouter.ContentType, new HeaderField("index", $"{EmptyIndex}"), new HeaderField("knownleader", "true"),
        new HeaderField("lastcontact", "0s"));

    public void AddTo(GrpcRouter router) => router
        .Add(GrpcTransferLeaderRequest.Path, GrpcTransferLeaderRequestProtobuf.Read, TransferAsync)
        .Add(Peering + "PeeringList", (stream, _) => ListNothingAsync(stream, indexField: 2))
        .Add(Peering + "TrustBundleListByService", (stream, _) => ListNothingAsync(stream, indexField: 1));

    private async ValueTask<GrpcStatus> TransferAsync(Http2Stream stream, GrpcTransferLeaderRequest request)
    {
        RpcResult<bool> result = await services.CallAsync(
            OperatorMethods.RaftTransferLeader, new RaftTransferLeaderRequest("", request.Id, stream.FindHeader(GrpcRouter.TokenHeader)));
        return result.Error is { } error
            ? GrpcErrors.ToStatus(error)
            : await GrpcRouter.ReplyAsync(stream, true, static (writer, success) => writer.WriteFlag(1, success));
    }

    /// <summary>
    /// Replies with an empty list, because there are no peerings. An agent configures no proxy until it has these lists, and then watches
    /// them, so the query blocks like any other. An empty list discloses nothing, so any valid token may read it.
    /// </summary>
    private async ValueTask<GrpcStatus> ListNothingAsync(Http2Stream stream, int indexField)
    {
        string? error = requests.Admit(RequestClass.Read, stream.Path)
            ?? (await tokens.ResolveAsync(stream.FindHeader(GrpcRouter.TokenHeader))).Error;
        if (error is not null) return GrpcErrors.ToStatus(error);
        var request = new DcSpecificRequest { AllowStale = true, Cancellation = stream.Aborted };
        if (ulong.TryParse(stream.FindHeader(GrpcRouter.MinIndexHeader), CultureInfo.InvariantCulture, out ulong index))
            request.MinQueryIndex = index;
        if (GoDuration.TryParse(stream.FindHeader(GrpcRouter.MaxWaitHeader), out long wait, out _))
            request.MaxQueryTime = GoDuration.ToTimeSpan(wait);
        await queries.RunAsync(request, 0, static (_, _, _) => new QueryOutcome<bool>(EmptyIndex, true));
        stream.ResponseHead = s_emptyListHead;
        return await GrpcRouter.ReplyAsync(stream, indexField, static (writer, field) => writer.WriteUInt64(field, EmptyIndex));
    }
}
