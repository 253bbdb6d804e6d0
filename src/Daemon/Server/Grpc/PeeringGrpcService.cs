using System.Globalization;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Http2;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>Translates the gRPC calls of Consul's client agents to <see cref="PeeringMethods"/>. Thread safe.</summary>
internal sealed class PeeringGrpcService(RpcServices services, BlockingQuery queries, ITokenResolver tokens)
{
    private const string Service = "/hashicorp.consul.internal.peering.PeeringService/";
    private const string ExportsMethod = "/hashicorp.consul.internal.configentry.ConfigEntryService/GetResolvedExportedServices";

    public void AddTo(GrpcRouter router) => router
        .Add(Service + "GenerateToken", PeeringGenerateTokenRequestProtobuf.Read, GenerateTokenAsync)
        .Add(Service + "Establish", PeeringEstablishRequestProtobuf.Read, EstablishAsync)
        .Add(Service + "PeeringRead", GrpcPeeringNameProtobuf.Read, ReadAsync)
        .Add(Service + "PeeringList", GrpcPeeringListRequestProtobuf.Read, ListAsync)
        .Add(Service + "PeeringDelete", GrpcPeeringNameProtobuf.Read, DeleteAsync)
        .Add(Service + "TrustBundleRead", GrpcPeeringNameProtobuf.Read, ReadBundleAsync)
        .Add(Service + "TrustBundleListByService", GrpcTrustBundleListRequestProtobuf.Read, ListBundlesAsync)
        .Add(ExportsMethod, GrpcPeeringListRequestProtobuf.Read, ListExportsAsync);

    private async ValueTask<GrpcStatus> GenerateTokenAsync(Http2Stream stream, PeeringGenerateTokenRequest request)
    {
        if (CheckTenancy(request.Partition) is { } unsupported) return unsupported;
        RpcResult<PeeringCreation> created =
            await services.CallAsync(PeeringMethods.GenerateToken, request with { Token = GetToken(stream) });
        return created.Error is { } error ? ToStatus(error) : await GrpcRouter.ReplyAsync(
            stream, new PeeringGenerateTokenResponse(created.Value.PeeringToken), PeeringGenerateTokenResponseProtobuf.Write);
    }

    private async ValueTask<GrpcStatus> EstablishAsync(Http2Stream stream, PeeringEstablishRequest request) =>
        CheckTenancy(request.Partition)
        ?? await AcknowledgeAsync(stream, await services.CallAsync(PeeringMethods.Establish, request with { Token = GetToken(stream) }));

    private async ValueTask<GrpcStatus> DeleteAsync(Http2Stream stream, GrpcPeeringName peering) => CheckTenancy(peering.Partition)
        ?? await AcknowledgeAsync(stream, await services.CallAsync(PeeringMethods.Delete, new(peering.Name, GetToken(stream))));

    private async ValueTask<GrpcStatus> ReadAsync(Http2Stream stream, GrpcPeeringName peering)
    {
        if (CheckTenancy(peering.Partition) is { } unsupported) return unsupported;
        PeeringReadRequest request = ReadOptions(stream, new PeeringReadRequest { Name = peering.Name });
        request.RequireLeader();
        RpcResult<ClusterPeering?> found = await services.CallAsync(PeeringMethods.Read, request);
        return await ReplyAsync(stream, found, new GrpcPeeringReply(found.Value), GrpcPeeringReplyProtobuf.Write);
    }

    private async ValueTask<GrpcStatus> ListAsync(Http2Stream stream, GrpcPeeringListRequest list)
    {
        if (CheckTenancy(list.Partition) is { } unsupported) return unsupported;
        DcSpecificRequest request = ReadOptions(stream, new DcSpecificRequest());
        request.RequireLeader();
        RpcResult<IReadOnlyList<ClusterPeering>> found = await services.CallAsync(PeeringMethods.List, request);
        found = await ReplaceUnavailableAsync(found, request);
        return await ReplyAsync(stream, found, new GrpcPeeringList(found.Value, found.Meta.Index), GrpcPeeringListProtobuf.Write);
    }

    private async ValueTask<GrpcStatus> ReadBundleAsync(Http2Stream stream, GrpcPeeringName peering)
    {
        if (CheckTenancy(peering.Partition) is { } unsupported) return unsupported;
        RpcResult<PeeringTrustBundle?> found = await services.CallAsync(
            PeeringMethods.TrustBundleRead, ReadOptions(stream, new PeeringReadRequest { Name = peering.Name }));
        return await ReplyAsync(stream, found, new GrpcTrustBundleReply(found.Meta.Index, found.Value), GrpcTrustBundleReplyProtobuf.Write);
    }

    private async ValueTask<GrpcStatus> ListBundlesAsync(Http2Stream stream, GrpcTrustBundleListRequest list)
    {
        if (CheckTenancy(list.Partition, list.Namespace) is { } unsupported) return unsupported;
        ServiceSpecificRequest request =
            ReadOptions(stream, new ServiceSpecificRequest { ServiceName = list.ServiceName, ServiceKind = list.Kind });
        RpcResult<IReadOnlyList<PeeringTrustBundle>> found = await services.CallAsync(PeeringMethods.TrustBundlesByService, request);
        found = await ReplaceUnavailableAsync(found, request);
        return await ReplyAsync(stream, found, new GrpcTrustBundleList(found.Meta.Index, found.Value), GrpcTrustBundleListProtobuf.Write);
    }

    private async ValueTask<GrpcStatus> ListExportsAsync(Http2Stream stream, GrpcPeeringListRequest list)
    {
        if (CheckTenancy(list.Partition) is { } unsupported) return unsupported;
        RpcResult<IReadOnlyList<ResolvedExportedService>> found =
            await services.CallAsync(PeeringMethods.ResolvedExports, ReadOptions(stream, new DcSpecificRequest()));
        return await ReplyAsync(stream, found, new GrpcExportedServiceList(found.Value), GrpcExportedServiceListProtobuf.Write);
    }

    /// <summary>
    /// Returns an empty list if the servers do not peer. Consul's agents enable peering by default, configure no proxy until they have
    /// these lists, and then watch them, so the query blocks like any other. The list discloses nothing, so any valid token may read it.
    /// </summary>
    private async ValueTask<RpcResult<IReadOnlyList<T>>> ReplaceUnavailableAsync<T>(
        RpcResult<IReadOnlyList<T>> result, QueryRequest request)
    {
        if (result.Error is not { } error || !PeeringMethods.IsUnavailable(error)) return result;
        if ((await tokens.ResolveAsync(request.Token)).Error is { } rejected) return RpcResult<IReadOnlyList<T>>.Fail(rejected);
        (request.AllowStale, request.RequireConsistent) = (true, false);
        return await queries.RunAsync(request, 0, static (_, _, _) => new QueryOutcome<IReadOnlyList<T>>(1, []));
    }

    private static T ReadOptions<T>(Http2Stream stream, T request)
        where T : QueryRequest
    {
        (request.Token, request.Cancellation) = (GetToken(stream), stream.Aborted);
        request.RequireConsistent = stream.FindHeader(GrpcRouter.ConsistentHeader) == "true";
        request.AllowStale = stream.FindHeader(GrpcRouter.AllowStaleHeader) == "true" && !request.RequireConsistent;
        if (ulong.TryParse(stream.FindHeader(GrpcRouter.MinIndexHeader), CultureInfo.InvariantCulture, out ulong index))
            request.MinQueryIndex = index;
        if (GoDuration.TryParse(stream.FindHeader(GrpcRouter.MaxWaitHeader), out long wait, out _))
            request.MaxQueryTime = GoDuration.ToTimeSpan(wait);
        return request;
    }

    private static ValueTask<GrpcStatus> ReplyAsync<T, TReply>(
        Http2Stream stream, in RpcResult<T> result, TReply reply, ProtobufParts.PartWriter<TReply> write)
    {
        if (result.Error is { } error) return new(ToStatus(error));
        stream.ResponseHead = HeaderEncoder.EncodeResponse(
            GrpcRouter.ContentType,
            new HeaderField("index", result.Meta.Index.ToString(CultureInfo.InvariantCulture)),
            new HeaderField("knownleader", result.Meta.KnownLeader ? "true" : "false"),
            new HeaderField("lastcontact", result.Meta.LastContact.TotalMilliseconds is >= 1 and var age ? $"{(long)age}ms" : "0s"));
        return GrpcRouter.ReplyAsync(stream, reply, write);
    }

    private static async ValueTask<GrpcStatus> AcknowledgeAsync<T>(Http2Stream stream, RpcResult<T> result)
    {
        if (result.Error is { } error) return ToStatus(error);
        await stream.WriteAsync(GrpcFrame.Wrap([]));
        return GrpcStatus.Ok;
    }

    private static string GetToken(Http2Stream stream) => stream.FindHeader(GrpcRouter.TokenHeader);

    private static GrpcStatus? CheckTenancy(string partition, string @namespace = "") =>
        GrpcErrors.CheckTenancy(partition, @namespace) is { } error ? new GrpcStatus(GrpcCode.InvalidArgument, error) : null;

    private static GrpcStatus ToStatus(string error) => error switch
    {
        _ when PeeringMethods.IsUnreachable(error) => new GrpcStatus(GrpcCode.Unavailable, error),
        _ when PeeringMethods.IsTokenSpent(error) => new GrpcStatus(GrpcCode.PermissionDenied, error),
        _ when PeeringMethods.IsUnavailable(error) => new GrpcStatus(GrpcCode.FailedPrecondition, PrimaryRouting.PeeringDisabled),
        _ => GrpcErrors.ToStatus(error),
    };
}
