using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The RPCs that list the services behind gateways and describe the mesh topology. Thread safe.</summary>
internal sealed class MeshViewService(IServerContext server, BlockingQuery queries)
{
    private const string GatewayMissing = "Must provide gateway name";
    private const string ServiceMissing = "Must provide a service name";

    public void AddTo(MethodTable table) => table
        .Serve(MeshViewMethods.GatewayServices, GatewayServicesAsync)
        .Serve(MeshViewMethods.GatewayServiceDump, GatewayServiceDumpAsync)
        .Serve(MeshViewMethods.ServiceGateways, ServiceGatewaysAsync)
        .Serve(MeshViewMethods.GatewayIntentions, GatewayIntentionsAsync)
        .Serve(MeshViewMethods.ServiceTopology, TopologyAsync)
        .Serve(MeshViewMethods.IntentionUpstreams, IntentionUpstreamsAsync)
        .Serve(MeshViewMethods.IntentionUpstreamsDestination, DestinationsAsync)
        .Serve(MeshViewMethods.PeeredUpstreams, PeeredUpstreamsAsync)
        .Serve(MeshViewMethods.ExportedPeeredServices, ExportedPeeredServicesAsync)
        .Serve(MeshViewMethods.ExportedServicesForPeer, ExportedServicesAsync);

    private ValueTask<RpcResult<IReadOnlyList<GatewayService>>> GatewayServicesAsync(ServiceSpecificRequest request) =>
        request.ServiceName.Length == 0 ? Fail<IReadOnlyList<GatewayService>>(GatewayMissing) : queries.RunAsync(
            request,
            (request.ServiceName, server.Config.ApiVersion.MarksGatewayServices),
            static (state, a, watches) =>
            {
                QueryResult<IReadOnlyList<GatewayService>> found = state.BackendsOfGateway(a.ServiceName, a.MarksGatewayServices, watches);
                return new QueryOutcome<IReadOnlyList<GatewayService>>(found.Index, Unset.IfEmpty(found.Value));
            });

    private ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> ServiceGatewaysAsync(ServiceSpecificRequest request) =>
        request.ServiceName.Length == 0 ? Fail<IReadOnlyList<CheckServiceNode>>(ServiceMissing) : queries.RunAsync(
            request,
            (request.ServiceName, request.ServiceKind),
            static (state, a, watches) =>
            {
                QueryResult<IReadOnlyList<CheckServiceNode>> found = state.GatewaysOfService(a.ServiceName, a.ServiceKind, watches);
                return new QueryOutcome<IReadOnlyList<CheckServiceNode>>(found.Index, found.Value);
            });

    private ValueTask<RpcResult<IReadOnlyList<ServiceInfo>>> GatewayServiceDumpAsync(ServiceSpecificRequest request) =>
        request.ServiceName.Length == 0 ? Fail<IReadOnlyList<ServiceInfo>>(GatewayMissing) : queries.RunAsync(
            request,
            request.ServiceName,
            static (state, gateway, watches) =>
            {
                QueryResult<IReadOnlyList<GatewayService>> links = state.ServicesOfGateway(gateway, watches);
                ulong index = links.Index;
                var rows = new List<ServiceInfo>();
                foreach (GatewayService link in links.Value)
                {
                    QueryResult<IReadOnlyList<CheckServiceNode>> found = state.CheckServiceNodes(link.Service, watches);
                    index = Math.Max(index, found.Index);
                    rows.AddRange(found.Value.Select(one => new ServiceInfo(one.Node, one.Service, one.Checks, link)));
                    if (found.Value.Count == 0) rows.Add(new ServiceInfo(null, null, null, link));
                }

                return new QueryOutcome<IReadOnlyList<ServiceInfo>>(index, Unset.IfEmpty<ServiceInfo>(rows));
            });

    private ValueTask<RpcResult<IndexedIntentions>> GatewayIntentionsAsync(IntentionQueryRequest request)
    {
        if (request.Match?.Entries is not [var gateway])
            return Fail<IndexedIntentions>($"Expected 1 gateway name, got {request.Match?.Entries?.Count ?? 0}");
        return queries.RunAsync(
            request,
            gateway.Name,
            static (state, gateway, watches) =>
            {
                QueryResult<IReadOnlyList<GatewayService>> links = state.ServicesOfGateway(gateway, watches);
                ulong index = links.Index;
                var intentions = new List<Intention>();
                var seen = new HashSet<(string Source, string Destination)>();
                foreach (GatewayService link in links.Value)
                {
                    QueryResult<IReadOnlyList<Intention>> found = state.IntentionsFor(link.Service, isSource: false, watches);
                    index = Math.Max(index, found.Index);
                    // Deduplicate, because wildcard intentions match every linked service.
                    intentions.AddRange(found.Value.Where(one => seen.Add((one.SourceName, one.DestinationName))));
                }

                return new QueryOutcome<IndexedIntentions>(index, new IndexedIntentions("", intentions));
            });
    }

    private ValueTask<RpcResult<IndexedServiceTopology>> TopologyAsync(ServiceSpecificRequest request, ResolvedToken caller)
    {
        string service = request.ServiceName;
        if (service.Length == 0) return Fail<IndexedServiceTopology>(ServiceMissing);
        if (request.ServiceKind is not ("" or ServiceKinds.IngressGateway))
            return Fail<IndexedServiceTopology>($"unsupported kind \"{request.ServiceKind}\"");
        if (!server.Acl.HasMesh)
        {
            return Fail<IndexedServiceTopology>($"failed to get sources for discovery chain target \"{service}\": "
                + $"failed to fetch discovery chain for \"{service}\": no cluster ca config setup");
        }

        return queries.RunAsync(
            request,
            (request.ServiceName, request.ServiceKind, server.Datacenter,
                AllowsByDefault: server.AllowsConnectionsByDefault(caller.Authorizer)),
            static (state, a, watches) =>
            {
                QueryResult<ServiceTopology> found = state.Topology(a.ServiceName, a.ServiceKind, a.Datacenter, a.AllowsByDefault, watches);
                return new QueryOutcome<IndexedServiceTopology>(
                    found.Index, new IndexedServiceTopology(FilteredByAcls: false, found.Value));
            });
    }

    private ValueTask<RpcResult<IReadOnlyList<ServiceName>>> IntentionUpstreamsAsync(
        ServiceSpecificRequest request, ResolvedToken caller) =>
        request.ServiceName.Length == 0 ? Fail<IReadOnlyList<ServiceName>>(ServiceMissing) : queries.RunAsync(
            request,
            (request.ServiceName, AllowsByDefault: server.AllowsConnectionsByDefault(caller.Authorizer)),
            static (state, a, watches) =>
            {
                QueryResult<IReadOnlyList<string>> found = state.PossibleUpstreams(a.ServiceName, a.AllowsByDefault, watches);
                return new QueryOutcome<IReadOnlyList<ServiceName>>(
                    found.Index, [.. found.Value.Select(static name => new ServiceName(name))],
                    IsSame: static (before, after) => before.SequenceEqual(after));
            });

    private ValueTask<RpcResult<IReadOnlyList<ServiceName>>> DestinationsAsync(ServiceSpecificRequest request, ResolvedToken caller) =>
        request.ServiceName.Length == 0 ? Fail<IReadOnlyList<ServiceName>>(ServiceMissing) : queries.RunAsync(
            request,
            (request.ServiceName, AllowsByDefault: server.AllowsConnectionsByDefault(caller.Authorizer)),
            static (state, a, watches) =>
            {
                QueryResult<IReadOnlyList<string>> found = state.PossibleDestinations(a.ServiceName, a.AllowsByDefault, watches);
                return new QueryOutcome<IReadOnlyList<ServiceName>>(
                    found.Index, [.. found.Value.Select(static name => new ServiceName(name))],
                    IsSame: static (before, after) => before.SequenceEqual(after));
            });

    private ValueTask<RpcResult<IReadOnlyList<PeeredServiceName>>> PeeredUpstreamsAsync(DcSpecificRequest request) => queries.RunAsync(
        request,
        0,
        static (state, _, watches) =>
        {
            QueryResult<IReadOnlyList<PeeredServiceName>> found = ImportedRows.Find(state, peer: "", watches, FindMeshImports);
            return new QueryOutcome<IReadOnlyList<PeeredServiceName>>(
                found.Index, Unset.IfEmpty(found.Value), IsSame: static (before, after) => before.SequenceEqual(after));
        });

    /// <summary>A peer represents each of its mesh services by a sidecar proxy, whose instances are its mesh gateways.</summary>
    private static QueryResult<IReadOnlyList<PeeredServiceName>> FindMeshImports(ClusterState imports, WatchSet? watches)
    {
        (ulong index, IReadOnlyList<ServiceTags> services) = imports.Services(watches);
        IEnumerable<PeeredServiceName> names =
            from service in services
            let destination = ExportedSidecars.FindDestination(service.Service)
            where !string.IsNullOrEmpty(destination)
            select new PeeredServiceName(new ServiceName(destination), imports.PeerName);
        return new(index, [.. names]);
    }

    private ValueTask<RpcResult<IndexedExportedServiceList>> ExportedPeeredServicesAsync(DcSpecificRequest request) => queries.RunAsync(
        request,
        0,
        static (state, _, watches) =>
        {
            (ulong index, IReadOnlyList<ClusterPeering> peerings) = state.Peerings(watches);
            var exports = new Dictionary<string, IReadOnlyList<ServiceName>?>();
            foreach (ClusterPeering peering in peerings)
            {
                QueryResult<IReadOnlyList<string>> found = state.ExportedMeshServices(peering.Name, watches);
                index = Math.Max(index, found.Index);
                if (found.Value.Count > 0) exports[peering.Name] = [.. found.Value.Select(static name => new ServiceName(name))];
            }

            return new QueryOutcome<IndexedExportedServiceList>(index, new(SortedMap<IReadOnlyList<ServiceName>?>.Create(exports)));
        });

    private ValueTask<RpcResult<IReadOnlyList<ServiceName>>> ExportedServicesAsync(DcSpecificRequest request) => queries.RunAsync(
        request,
        request.PeerName,
        static (state, peer, watches) =>
        {
            QueryResult<IReadOnlyList<string>> found = state.ExportedServices(peer, watches);
            return new QueryOutcome<IReadOnlyList<ServiceName>>(
                found.Index, [.. found.Value.Select(static name => new ServiceName(name))],
                IsSame: static (before, after) => before.SequenceEqual(after));
        });

    private static ValueTask<RpcResult<T>> Fail<T>(string error) => new(RpcResult<T>.Fail(error));
}
