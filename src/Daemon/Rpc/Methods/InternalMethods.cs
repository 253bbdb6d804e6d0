using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The service <c>Internal</c>.</summary>
internal static class InternalMethods
{
    public static readonly ServiceMethod<NodeSpecificRequest, NodeInfo?> NodeInfo = new(
        "Internal.NodeInfo", MethodRoute.Read, RpcScheduling.ThreadPool,
        NodeSpecificRequestCodec.Write, NodeSpecificRequestCodec.Read, ReplyForm.Row("Dump", NodeInfoCodec.Write, NodeInfoCodec.Read))
    {
        Access = new("node:read, service:read") { Filter = static (filter, node) => filter.Info(node) },
    };

    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<NodeInfo>> NodeDump = new(
        "Internal.NodeDump", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, ReplyForm.List("Dump", NodeInfoCodec.Write, NodeInfoCodec.Read))
    {
        Access = new("node:read, service:read") { Filter = static (filter, nodes) => filter.Infos(nodes) },
    };

    /// <summary>Instances of all services, or of all services of a kind, ordered by node, then service id.</summary>
    public static readonly ServiceMethod<ServiceDumpRequest, IndexedNodesWithGateways> ServiceDump = new(
        "Internal.ServiceDump", MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceDumpRequestCodec.Write, ServiceDumpRequestCodec.Read,
        IndexedNodesWithGatewaysCodec.WriteReply, IndexedNodesWithGatewaysCodec.ReadReply)
    {
        Access = new("node:read, service:read") { Filter = IndexedNodesWithGateways.Shown },
    };

    /// <summary>Consul does not have it: the same, summed up service by service.</summary>
    public static readonly ServiceMethod<ServiceDumpRequest, PackedJson> ServiceSummaries = OfDump("Internal.ServiceSummaries");

    /// <summary>Consul does not have it: the same with less of each service.</summary>
    public static readonly ServiceMethod<ServiceDumpRequest, PackedJson> ServiceBriefs = OfDump("Internal.ServiceBriefs");

    /// <summary>Consul does not have it: a part of a folder of keys, at the price of that part.</summary>
    public static readonly ServiceMethod<KeyPageRequest, KeyPage> KeyPage = new(
        "Internal.KeyPage", MethodRoute.Read, RpcScheduling.ThreadPool,
        KeyPageRequestCodec.Write, KeyPageRequestCodec.Read, KeyPageCodec.WriteReply, KeyPageCodec.ReadReply)
    {
        Access = new("key:read, key:list") { IsByService = true },
    };

    /// <summary>Broadcasts a user event. The value is true.</summary>
    public static readonly ServiceMethod<EventFireRequest, bool> EventFire = new(
        "Internal.EventFire", MethodRoute.Read, RpcScheduling.ThreadPool,
        EventFireRequestCodec.Write, EventFireRequestCodec.Read, ReplyForm.Metadata)
    {
        Access = new("event:write") { Allows = static (rights, request) => rights.MayWrite(AccessResource.Event, request.Name) },
        HasEffect = true,
    };

    /// <summary>How the operation went in each pool: the WAN pool first. A pool's failure is in its part of the answer.</summary>
    public static readonly ServiceMethod<KeyringRequest, IReadOnlyList<KeyringResponse>> KeyringOperation = new(
        "Internal.KeyringOperation", MethodRoute.Anywhere, RpcScheduling.ThreadPool,
        KeyringRequestCodec.Write, KeyringRequestCodec.Read,
        ReplyForm.List("Responses", KeyringResponseCodec.Write, KeyringResponseCodec.Read))
    {
        Access = new("keyring:read or keyring:write") { IsByService = true },
        HasEffect = true,
        // Only servers are in all pools.
        ClientError = "keyring operations must run against a server node",
    };

    private static ServiceMethod<ServiceDumpRequest, PackedJson> OfDump(string name) => new(
        name, MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceDumpRequestCodec.Write, ServiceDumpRequestCodec.Read, PackedJsonCodec.WriteReply, PackedJsonCodec.ReadReply)
    {
        Access = new("node:read, service:read") { IsByService = true },
    };
}
