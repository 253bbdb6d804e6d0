using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>FederationState</c> RPC service, which tracks the mesh gateways of all datacenters.</summary>
internal static class FederationMethods
{
    /// <summary>Writes a federation state. Always handled by the primary datacenter, from which the others replicate.</summary>
    public static readonly WriteMethod<FederationStateRequest, bool> Apply = new(
        "FederationState.Apply", RpcScheduling.ThreadPool,
        FederationStateRequestCodec.Write, FederationStateRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("operator:write") { Allows = static (authorizer, _) => authorizer.MayWrite(AccessResource.Operator) },
        Redirect = static (request, here) => request with { Datacenter = here.Primary },
        Audit = static (log, request, _) => log.Add(request.Op, "federation-state", request.State?.Datacenter),
    };

    public static readonly ServiceMethod<FederationStateQuery, FederationState?> Get = new(
        "FederationState.Get", MethodRoute.Read, RpcScheduling.ThreadPool,
        FederationStateQueryCodec.Write, FederationStateQueryCodec.Read,
        ReplyForm.Optional<FederationState>("State", FederationStateCodec.Write, FederationStateCodec.Read))
    {
        Access = new("operator:read") { Allows = static (authorizer, _) => authorizer.MayRead(AccessResource.Operator) },
    };

    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<FederationState>> List = new(
        "FederationState.List", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("States", FederationStateCodec.Write, FederationStateCodec.Read))
    {
        Access = new("operator:read") { Allows = static (authorizer, _) => authorizer.MayRead(AccessResource.Operator) },
    };

    public static readonly ServiceMethod<DcSpecificRequest, DatacenterIndexedCheckServiceNodes> ListMeshGateways = new(
        "FederationState.ListMeshGateways", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        DatacenterIndexedCheckServiceNodesCodec.WriteReply, DatacenterIndexedCheckServiceNodesCodec.ReadReply)
    {
        Access = new("node:read, service:read") { Filter = DatacenterIndexedCheckServiceNodes.Shown },
    };

    /// <summary>Returns whether some of the servers are too old for federation states.</summary>
    public static bool IsUnsupported(string error) => error.Contains("rpc: can't find service", StringComparison.Ordinal)
        || error.Contains("Federation states are currently disabled", StringComparison.Ordinal);
}
