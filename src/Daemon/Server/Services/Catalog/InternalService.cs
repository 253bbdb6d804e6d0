using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Summaries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// The <c>Internal</c> RPC endpoint: node and service dumps for the web UI and for agents, and operations on the gossip pools. Thread safe.
/// </summary>
internal sealed class InternalService(IServerContext server, BlockingQuery queries, EventService events, KeyringService keyrings)
{
    private readonly PackedNodeList _nodeSummaries = new();

    private readonly PackedListing<ServiceSummary> _summaries =
        new(new(ServiceSummaries.Summarize, static service => service.Name, RecordJson.Write));

    private readonly PackedListing<ServiceBrief> _briefs =
        new(new(static (instances, _) => ServiceSummaries.SummarizeBriefly(instances), static service => service.Name, RecordJson.Write));

    public void AddTo(MethodTable table) => table
        .Serve(InternalMethods.NodeInfo, NodeInfoAsync)
        .ServeNarrowed(InternalMethods.NodeDump, NodeDumpAsync)
        .ServeNarrowed(InternalMethods.ServiceDump, ServiceDumpAsync)
        // Calling a dump through the method table applies the caller's ACL filtering.
        .Serve(
            InternalMethods.NodeSummaries,
            (request, _) => _nodeSummaries.GetAsync(table.Bind(InternalMethods.NodeDump)(request), request.PeerName))
        .Serve(
            InternalMethods.ServiceSummaries,
            (request, _) => _summaries.GetAsync(table.Bind(InternalMethods.ServiceDump)(request), includesImports: true))
        .Serve(
            InternalMethods.ServiceBriefs,
            (request, _) => _briefs.GetAsync(table.Bind(InternalMethods.ServiceDump)(request), request.PeerName.Length > 0))
        .Serve(InternalMethods.KeyPage, KeyPageAsync)
        .Serve(InternalMethods.EventFire, events.FireAsync)
        .Serve(InternalMethods.KeyringOperation, keyrings.OperateAsync);

    private ValueTask<RpcResult<IndexedNodeDump>> NodeDumpAsync(DcSpecificRequest request, AclFilter<IndexedNodeDump> acl)
    {
        if (!ListFilter<NodeInfo>.TryCreate(request, FilterSelectors.NodeInfo, out var filter, out string error))
            return new(RpcResult<IndexedNodeDump>.Fail(error));
        return queries.RunAsync(
            request,
            (Peer: request.PeerName, Filter: filter, Acl: acl),
            static (state, a, watches) =>
            {
                QueryResult<IReadOnlyList<NodeInfo>> local = a.Peer.Length == 0 ? state.NodeDump(watches) : new(0, []);
                QueryResult<IReadOnlyList<NodeInfo>> imported =
                    ImportedRows.Find(state, a.Peer, watches, static (catalog, watches) => catalog.NodeDump(watches));
                IndexedNodeDump visible = a.Acl.Apply(new IndexedNodeDump(local.Value, imported.Value), out bool isFiltered);
                visible = new(Unset.AsNull(a.Filter.Keep(visible.Dump!)), Unset.AsNull(a.Filter.Keep(visible.ImportedDump ?? [])));
                return new QueryOutcome<IndexedNodeDump>(Math.Max(local.Index, imported.Index), visible) { FilteredByAcls = isFiltered };
            });
    }

    private ValueTask<RpcResult<IndexedNodesWithGateways>> ServiceDumpAsync(
        ServiceDumpRequest request, AclFilter<IndexedNodesWithGateways> acl)
    {
        if (!ListFilter<CheckServiceNode>.TryCreate(request, FilterSelectors.CheckServiceNode, out var filter, out string error))
            return new(RpcResult<IndexedNodesWithGateways>.Fail(error));
        return queries.RunAsync(
            request,
            (Kind: request.UseServiceKind ? request.ServiceKind : null, Peer: request.PeerName, Filter: filter, Acl: acl),
            static (state, a, watches) =>
            {
                (ulong index, IndexedNodesWithGateways all) = FindInstances(state, a.Kind, a.Peer, watches);
                IndexedNodesWithGateways visible = a.Acl.Apply(all, out bool isFiltered);
                visible = visible with
                {
                    Nodes = Unset.AsNull(a.Filter.Keep(visible.Nodes ?? [])),
                    ImportedNodes = Unset.AsNull(a.Filter.Keep(visible.ImportedNodes ?? [])),
                };
                return new QueryOutcome<IndexedNodesWithGateways>(index, visible) { FilteredByAcls = isFiltered };
            });
    }

    private static QueryResult<IndexedNodesWithGateways> FindInstances(ClusterState state, string? kind, string peer, WatchSet? watches)
    {
        // Proxies watch the gateways by kind, and imports must not wake them.
        QueryResult<IReadOnlyList<CheckServiceNode>> imported = kind is not null && peer.Length == 0
            ? new(0, []) : ImportedRows.Find(state, peer, watches, (catalog, watches) => catalog.ServiceDump(kind, watches));
        if (peer.Length > 0) return new(imported.Index, new(Nodes: null, Gateways: null) { ImportedNodes = imported.Value });
        QueryResult<IReadOnlyList<CheckServiceNode>> local = state.ServiceDump(kind, watches);
        QueryResult<IReadOnlyList<GatewayService>> links = state.ServicesOfGateways(watches);
        return new(
            Math.Max(Math.Max(local.Index, links.Index), imported.Index),
            new(local.Value, links.Value.Count == 0 ? null : links.Value) { ImportedNodes = imported.Value });
    }

    private ValueTask<RpcResult<KeyPage>> KeyPageAsync(KeyPageRequest request, ResolvedToken caller)
    {
        if (server.Config.Acl.EnableKeyListPolicy && !caller.Authorizer.MayListKeys(request.Prefix.Span))
            return new(RpcResult<KeyPage>.Fail(AccessErrors.PermissionDenied));
        return queries.RunAsync(
            request,
            (Request: request, Caller: caller),
            static (state, a, watches) =>
            {
                ReadOnlySpan<byte> prefix = a.Request.Prefix.Span;
                watches?.AddPrefix(WatchTable.Kv, prefix);
                KeyPage page = KeyPages.Read(state, a.Request, a.Caller.Authorizer, out bool hasHidden);
                return new QueryOutcome<KeyPage>(state.KvPrefixIndex(prefix, KeyPages.ExactIndexMost), page)
                {
                    FilteredByAcls = hasHidden && !a.Caller.IsAnonymous,
                };
            });
    }

    private ValueTask<RpcResult<NodeInfo?>> NodeInfoAsync(NodeSpecificRequest request) => queries.RunAsync(
        request,
        (request.Node, request.PeerName),
        static (state, a, watches) => (QueryOutcome<NodeInfo?>)state.ImportedFrom(a.PeerName).NodeInfo(a.Node, watches));
}
