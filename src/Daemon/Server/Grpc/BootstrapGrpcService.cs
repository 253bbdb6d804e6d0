using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Net.Http2;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>Serves the parameters from which consul-dataplane builds Envoy's bootstrap configuration. Thread safe.</summary>
internal sealed partial class BootstrapGrpcService(IServerContext server, LeaderGate gate, ServerRoutes routes, ILogger logger)
{
    public void AddTo(GrpcRouter router) => router.Add(
        "/hashicorp.consul.dataplane.DataplaneService/GetEnvoyBootstrapParams", BootstrapParamsRequestProtobuf.Read, GetAsync);

    private static string? Check(BootstrapParamsRequest request) =>
        request is { NodeId: "", NodeName: "" } ? "Node ID or name required to lookup the service"
        : GrpcErrors.CheckTenancy(request.Partition, request.Namespace);

    private static (Node? Node, NodeService? Instance) Find(ClusterState state, BootstrapParamsRequest request)
    {
        // FindNode also accepts a prefix of an ID, and either form for the other.
        bool isByName = request.NodeName.Length > 0;
        string wanted = isByName ? request.NodeName : request.NodeId;
        return state.FindNode(wanted) is { } node && wanted.Equals(isByName ? node.Name : node.Id, StringComparison.OrdinalIgnoreCase)
            ? (node, state.NodeService(node.Name, request.ProxyId.Length > 0 ? request.ProxyId : request.ServiceId)) : default;
    }

    private async ValueTask<GrpcStatus> GetAsync(Http2Stream stream, BootstrapParamsRequest request)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        if ((routes.Requests.Admit(RequestClass.Read, stream.Path) ?? await gate.AwaitStaleAsync(stream.Aborted)) is { } rejection)
            return GrpcErrors.ToStatus(rejection, GrpcCode.Unavailable);
        string? invalid = Check(request);

        // The dataplane exits after any error, and its proxy may have been registered only just now.
        if (invalid is null && Find(server.Store.Current, request).Instance is null) await routes.CatchUpAsync(stream.Aborted);

        (BootstrapParams? reply, GrpcStatus status) = await CreateReplyAsync(request, stream.FindHeader(GrpcRouter.TokenHeader), invalid);
        return reply is null ? status : await GrpcRouter.ReplyAsync(stream, reply, BootstrapParams.Write);
    }

    /// <summary>Is separate from sending the reply, so that a slow reader keeps no state alive.</summary>
    private async ValueTask<(BootstrapParams?, GrpcStatus)> CreateReplyAsync(BootstrapParamsRequest request, string token, string? invalid)
    {
        // The state is read before the token, so that nothing is sent that was written after the token lost a permission.
        ClusterState state = server.Store.Current;
        if (state.IsReleased) return (null, new GrpcStatus(GrpcCode.Unavailable, LeaderGate.StateReleased));
        ResolvedToken caller = await server.Tokens.ResolveAsync(token);
        if (caller.Error is { } unresolved) return (null, GrpcErrors.ToStatus(unresolved, GrpcCode.Unauthenticated));
        if (invalid is not null) return (null, new GrpcStatus(GrpcCode.InvalidArgument, invalid));
        (Node? node, NodeService? instance) = Find(state, request);
        if (node is null || instance is null) return (null, new(GrpcCode.NotFound, node is null ? "node not found" : "Service not found"));
        if (!MayRead(caller.Authorizer, instance))
            return (null, new(GrpcCode.PermissionDenied, Denial.Evaluate(caller, instance, MayRead)));

        RpcResult<NodeService?> merged = CentralConfigMerge.Apply(state, instance, watches: null);
        if (merged.Error is { } error) return (null, new GrpcStatus(GrpcCode.Internal, error));
        var reply = BootstrapParams.Create(server.Datacenter, node, merged.Value!, warning => LogWarning(logger, instance.Id, warning));
        return (reply, GrpcStatus.Ok);

        static bool MayRead(Authorizer authorizer, NodeService instance) => authorizer.MayRead(AccessResource.Service, instance.Service);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "bootstrap setting is ignored or adjusted: proxy={Proxy} reason={Reason}")]
    private static partial void LogWarning(ILogger logger, string proxy, string reason);
}
