using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>Internal</c> RPC service.</summary>
internal static class InternalMethods
{
    public const string KeyringReadDenied = "Reading keyring denied by ACLs";

    /// <summary>The error of client agents that run Consul 1.10 or an older version, which do not forward keyring operations.</summary>
    private const string KeyringNeedsServer = "keyring operations must run against a server node";

    public static readonly ServiceMethod<NodeSpecificRequest, NodeInfo?> NodeInfo = new(
        "Internal.NodeInfo", MethodRoute.Read, RpcScheduling.ThreadPool,
        NodeSpecificRequestCodec.Write, NodeSpecificRequestCodec.Read, ReplyForm.Row("Dump", NodeInfoCodec.Write, NodeInfoCodec.Read))
    {
        Access = new("node:read, service:read") { HasImportRule = true, Filter = static (filter, node) => filter.Info(node) },
        MatchesPeer = static (info, peer) => PeerLookups.IsFrom(info?.Node, peer),
    };

    /// <summary>Lists the local and the imported nodes, or only those of the cluster peer that the request names.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, IndexedNodeDump> NodeDump = new(
        "Internal.NodeDump", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, IndexedNodeDumpCodec.WriteReply, IndexedNodeDumpCodec.ReadReply)
    {
        Access = new("node:read, service:read") { Filter = IndexedNodeDump.Shown },
        MatchesPeer = static (found, peer) =>
            found.Dump is null or [] && (found.ImportedDump ?? []).All(info => PeerLookups.IsFrom(info.Node, peer)),
    };

    /// <summary>Returns the node dump with counts in place of services and checks. Not in Consul.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, PackedJson> NodeSummaries = new(
        "Internal.NodeSummaries", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, PackedJsonCodec.WriteReply, PackedJsonCodec.ReadReply)
    {
        Access = new("node:read, service:read") { IsByService = true },
        MatchesPeer = PeerLookups.IsNeverIgnored,
    };

    /// <summary>
    /// Lists the instances of all services, or of all services of one kind, sorted by node and then by service ID. The former includes
    /// the imported instances. A request that names a cluster peer gets only that peer's instances.
    /// </summary>
    public static readonly ServiceMethod<ServiceDumpRequest, IndexedNodesWithGateways> ServiceDump = new(
        "Internal.ServiceDump", MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceDumpRequestCodec.Write, ServiceDumpRequestCodec.Read,
        IndexedNodesWithGatewaysCodec.WriteReply, IndexedNodesWithGatewaysCodec.ReadReply)
    {
        Access = new("node:read, service:read") { Filter = IndexedNodesWithGateways.Shown },
        MatchesPeer = static (found, peer) => found.Nodes is null or [] && PeerLookups.AreFrom(found.ImportedNodes ?? [], peer),
    };

    /// <summary>Returns the service dump, summarized per service. Not in Consul.</summary>
    public static readonly ServiceMethod<ServiceDumpRequest, PackedJson> ServiceSummaries = ForDump("Internal.ServiceSummaries");

    /// <summary>Returns a brief summary of each service. Not in Consul.</summary>
    public static readonly ServiceMethod<ServiceDumpRequest, PackedJson> ServiceBriefs = ForDump("Internal.ServiceBriefs");

    /// <summary>Returns one page of the keys under a prefix, at a cost proportional to the page. Not in Consul.</summary>
    public static readonly ServiceMethod<KeyPageRequest, KeyPage> KeyPage = new(
        "Internal.KeyPage", MethodRoute.Read, RpcScheduling.ThreadPool,
        KeyPageRequestCodec.Write, KeyPageRequestCodec.Read, KeyPageCodec.WriteReply, KeyPageCodec.ReadReply)
    {
        Access = new("key:read, key:list") { IsByService = true },
    };

    /// <summary>Replaces a service's manual virtual IPs, and removes those addresses from other services.</summary>
    public static readonly WriteMethod<ManualVirtualIpsRequest, ManualVirtualIpsResult> AssignManualServiceVips = new(
        "Internal.AssignManualServiceVIPs", RpcScheduling.ThreadPool, ManualVirtualIpsRequestCodec.Write, ManualVirtualIpsRequestCodec.Read,
        ReplyForm.Plain(ManualVirtualIpsResultCodec.Write, ManualVirtualIpsResultCodec.Read))
    {
        Access = new("mesh:write") { Allows = static (authorizer, _) => authorizer.MayWrite(AccessResource.Mesh) },
        Check = static request => request.Validate(),
        Audit = static (log, request, _) => log.Add("set", "virtual-ip", request.Service),
    };

    /// <summary>Broadcasts a user event. The result is always true.</summary>
    public static readonly ServiceMethod<EventFireRequest, bool> EventFire = new(
        "Internal.EventFire", MethodRoute.Read, RpcScheduling.ThreadPool,
        EventFireRequestCodec.Write, EventFireRequestCodec.Read, ReplyForm.Metadata)
    {
        Access = new("event:write") { Allows = static (authorizer, request) => authorizer.MayWrite(AccessResource.Event, request.Name) },
        Audit = static (log, request, _) => log.Add("fire", "event", request.Name),
        RateClass = RequestClass.Write,
    };

    /// <summary>
    /// Runs a keyring operation and returns one response per pool, WAN first. A pool's failure is reported in that pool's response.
    /// </summary>
    public static readonly ServiceMethod<KeyringRequest, IReadOnlyList<KeyringResponse>> KeyringOperation = new(
        "Internal.KeyringOperation", MethodRoute.Anywhere, RpcScheduling.ThreadPool,
        KeyringRequestCodec.Write, KeyringRequestCodec.Read,
        ReplyForm.List("Responses", KeyringResponseCodec.Write, KeyringResponseCodec.Read))
    {
        Access = new("keyring:read or keyring:write") { IsByService = true },
        Audit = static (log, request, _) => log.Add(request.Operation, "gossip-key", ""),
        SkipsAudit = static request => request.Operation == KeyringOperations.List,
    };

    public static bool IsKeyringReadDenied(string error) => error.Contains(KeyringReadDenied, StringComparison.Ordinal);

    public static bool IsKeyringOnClient(string error) => error.Contains(KeyringNeedsServer, StringComparison.Ordinal);

    /// <summary>Returns whether a keyring operation failed because some members did not respond.</summary>
    public static bool IsKeyringIncomplete(string error) => error.Contains("nodes reported success", StringComparison.Ordinal);

    private static ServiceMethod<ServiceDumpRequest, PackedJson> ForDump(string name) => new(
        name, MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceDumpRequestCodec.Write, ServiceDumpRequestCodec.Read, PackedJsonCodec.WriteReply, PackedJsonCodec.ReadReply)
    {
        Access = new("node:read, service:read") { IsByService = true },
        MatchesPeer = PeerLookups.IsNeverIgnored,
    };
}
