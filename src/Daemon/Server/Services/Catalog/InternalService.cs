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
    private readonly ListQuery<DcSpecificRequest, NodeInfo> _nodes = new(
        queries, server.Datacenter, FilterSelectors.NodeInfo, static (state, _, watches) => state.NodeDump(watches));

    private readonly PackedNodeList _nodeSummaries = new();

    private readonly PackedListing<ServiceSummary> _summaries =
        new(new(ServiceSummaries.Summarize, static service => service.Name, RecordJson.Write));

    private readonly PackedListing<ServiceBrief> _briefs =
        new(new(static (instances, _) => ServiceSummaries.SummarizeBriefly(instances), static service => service.Name, RecordJson.Write));

    public void AddTo(MethodTable table) => table
        .Serve(InternalMethods.NodeInfo, NodeInfoAsync)
        .ServeNarrowed(InternalMethods.NodeDump, _nodes.RunAsync)
        .ServeNarrowed(InternalMethods.ServiceDump, ServiceDumpAsync)
        // Calling a dump through the method table applies the caller's ACL filtering.
        .Serve(InternalMethods.NodeSummaries, (request, _) => _nodeSummaries.GetAsync(table.Bind(InternalMethods.NodeDump)(request)))
        .Serve(InternalMethods.ServiceSummaries, (request, _) => _summaries.GetAsync(table.Bind(InternalMethods.ServiceDump)(request)))
        .Serve(InternalMethods.ServiceBriefs, (request, _) => _briefs.GetAsync(table.Bind(InternalMethods.ServiceDump)(request)))
        .Serve(InternalMethods.KeyPage, KeyPageAsync)
        .Serve(InternalMethods.EventFire, events.FireAsync)
        .Serve(InternalMethods.KeyringOperation, keyrings.OperateAsync);

    private ValueTask<RpcResult<IndexedNodesWithGateways>> ServiceDumpAsync(
        ServiceDumpRequest request, AclFilter<IndexedNodesWithGateways> acl)
    {
        if (!ListFilter<CheckServiceNode>.TryCreate(request, FilterSelectors.CheckServiceNode, out var filter, out string error))
            return new(RpcResult<IndexedNodesWithGateways>.Fail(error));
        return queries.RunAsync(
            request,
            (Kind: request.UseServiceKind ? request.ServiceKind : null, Filter: filter, Acl: acl),
            static (state, a, watches) =>
            {
                QueryResult<IReadOnlyList<CheckServiceNode>> found = state.ServiceDump(a.Kind, watches);
                QueryResult<IReadOnlyList<GatewayService>> links = state.ServicesOfGateways(watches);
                var all = new IndexedNodesWithGateways(found.Value, links.Value.Count == 0 ? null : links.Value);
                IndexedNodesWithGateways visible = a.Acl.Apply(all, out bool isFiltered);
                visible = visible with { Nodes = Unset.AsNull(a.Filter.Keep(visible.Nodes!)) };
                ulong index = Math.Max(found.Index, links.Index);
                return new QueryOutcome<IndexedNodesWithGateways>(index, visible) { FilteredByAcls = isFiltered };
            });
    }

    private ValueTask<RpcResult<KeyPage>> KeyPageAsync(KeyPageRequest request, ResolvedToken caller)
    {
        if (server.Config.Acl.EnableKeyListPolicy && !caller.Authorizer.MayListKeys(request.Prefix.Span))
            return new(RpcResult<KeyPage>.Fail(AccessErrors.PermissionDenied));
        return queries.RunAsync(
            request,
            (Request: request, Authorizer: caller.Authorizer),
            static (state, a, watches) =>
            {
                ReadOnlySpan<byte> prefix = a.Request.Prefix.Span;
                watches?.AddPrefix(WatchTable.Kv, prefix);
                return new QueryOutcome<KeyPage>(
                    state.KvPrefixIndex(prefix, KeyPages.ExactIndexMost), KeyPages.Read(state, a.Request, a.Authorizer));
            });
    }

    private ValueTask<RpcResult<NodeInfo?>> NodeInfoAsync(NodeSpecificRequest request) => queries.RunAsync(
        request,
        request.Node,
        static (ClusterState state, string node, WatchSet? watches) => (QueryOutcome<NodeInfo?>)state.NodeInfo(node, watches));
}
