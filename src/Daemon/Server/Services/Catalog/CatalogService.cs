using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The <c>Catalog</c> RPC endpoint, which registers, deregisters and lists nodes and services. Thread safe.</summary>
internal sealed class CatalogService
{
    private const string NodeMissing = "Must provide node";

    private readonly IServerContext _server;
    private readonly BlockingQuery _queries;
    private readonly CommandProposer _commands;
    private readonly VirtualIpSwitch _virtualIps;
    private readonly EscapeHatchAuthorization _escapeHatches;
    private readonly FilteredServiceLists _filteredServices;
    private readonly IMetricSeries _registered;
    private readonly IMetricSeries _deregistered;
    private readonly ListQuery<DcSpecificRequest, Node> _nodes;
    private readonly ListQuery<ServiceSpecificRequest, ServiceInstance> _instances;

    public CatalogService(
        IServerContext server, BlockingQuery queries, CommandProposer commands, VirtualIpSwitch virtualIps,
        EscapeHatchAuthorization escapeHatches)
    {
        _server = server;
        _queries = queries;
        _commands = commands;
        _virtualIps = virtualIps;
        _escapeHatches = escapeHatches;
        _filteredServices = new FilteredServiceLists(server.Time);
        _registered = server.Metrics.Series(MetricKind.Sample, "catalog.register");
        _deregistered = server.Metrics.Series(MetricKind.Sample, "catalog.deregister");
        _nodes = new(queries, server.Datacenter, FilterSelectors.Node, static (state, _, watches) => state.Nodes(watches))
        {
            GetNode = static (_, node) => node,
            GetNodeName = static node => node.Name,
            MayBeNotModified = true,
        };
        var counters = new ServiceQueryCounters(server.Metrics, "catalog");
        _instances = new(queries, server.Datacenter, FilterSelectors.ServiceInstance, Find)
        {
            Narrow = static (request, rows) => request.SelectsByTags && request.ServiceAddress.Length == 0 ? WithTags(request, rows) : rows,
            Service = (static instance => instance.Service, static (instance, service) => instance with { Service = service }),
            GetNode = static (_, instance) => instance.Node,
            GetNodeName = static instance => instance.Node.Name,
            IsShort = static (state, request) => request.Connect || request.ServiceAddress.Length > 0
                ? state.HasFewInstances
                : state.HasFewInstancesOf(request.ServiceName),
            OnRequest = counters.Record,
            Found = counters.Found,
        };
    }

    public void AddTo(MethodTable table) => table
        .Serve(CatalogMethods.Register, RegisterAsync)
        .Serve(CatalogMethods.Deregister, DeregisterAsync)
        .Serve(CatalogMethods.ListDatacenters, ListDatacentersAsync)
        .ServeNarrowed(CatalogMethods.ListNodes, _nodes.RunAsync)
        .ServeNarrowed(CatalogMethods.ListServices, ListServicesAsync)
        .Serve(CatalogMethods.ServiceList, ServiceListAsync)
        .ServeNarrowed(CatalogMethods.ServiceNodes, ServiceNodesAsync)
        .ServeNarrowed(CatalogMethods.NodeServices, NodeServicesAsync)
        .ServeNarrowed(CatalogMethods.NodeServiceList, NodeServiceListAsync);

    private async ValueTask<RpcResult<bool>> RegisterAsync(RegisterRequest request, ResolvedToken caller)
    {
        long start = Stopwatch.GetTimestamp();
        if ((Prepare(ref request) ?? Authorize(ref request, caller.Authorizer)) is { } error) return RpcResult<bool>.Fail(error);
        RpcResult<bool> outcome = Outcome(await _server.NodeSpellings.ProposeAsync(request, _commands));
        _registered.RecordSince(start);
        if (outcome.Error is null && VirtualIpSwitch.IsNeededBy(request)) await _virtualIps.EnableOrWarnAsync();
        return outcome;
    }

    private string? Authorize(ref RegisterRequest request, Authorizer authorizer)
    {
        ClusterState state = _server.Store.Current;
        if (new CatalogAuthorization(authorizer, state).Authorize(ref request, _server.Datacenter) is { } error) return error;
        foreach (HealthCheck check in request.Checks ?? [])
        {
            if (CheckCredentials.CheckWrite(check) is { } invalid) return invalid;
        }

        bool mayBeSync = !request.HasEscapeHatchFromApi;
        if (!mayBeSync) request = request with { HasEscapeHatchFromApi = false };
        return request.Service is null || _escapeHatches.Allows(authorizer, request.Node, request.Service, state, mayBeSync)
            ? null : AccessErrors.PermissionDenied;
    }

    private async ValueTask<RpcResult<bool>> DeregisterAsync(DeregisterRequest request, ResolvedToken caller)
    {
        long start = Stopwatch.GetTimestamp();
        if (request.Node.Length == 0) return RpcResult<bool>.Fail(NodeMissing);
        if (new CatalogAuthorization(caller.Authorizer, _server.Store.Current).Authorize(request) is { } rejection)
        {
            // The service or check is unknown to a retry whose first attempt removed it.
            return !RpcErrors.IsPermissionDenied(rejection) && _commands.FindResult(request) is { } first
                ? Outcome(first) : RpcResult<bool>.Fail(rejection);
        }

        ProposalResult result = await _commands.ProposeAsync(request);
        _deregistered.RecordSince(start);
        return Outcome(result);
    }

    private async ValueTask<RpcResult<IReadOnlyList<string>>> ListDatacentersAsync(DatacentersRequest request) =>
        RpcResult<IReadOnlyList<string>>.Ok(await _server.DatacentersByDistanceAsync());

    private ValueTask<RpcResult<IReadOnlyList<ServiceTags>>> ListServicesAsync(
        DcSpecificRequest request, AclFilter<IReadOnlyList<ServiceTags>> acl)
    {
        if (request.Filter.Length == 0 && request.NodeMetaFilters is null or { Count: 0 }) return ListAllServicesAsync(request);
        if (!ListFilter<ServiceInstance>.TryCreate(request, FilterSelectors.ServiceInstance, out var filter, out string error))
            return Failed<IReadOnlyList<ServiceTags>>(error);
        return _queries.RunAsync(
            request,
            (Service: this, Request: request, Filter: filter, acl.Caller),
            static (state, a, watches) => a.Service.MatchingServices(state, a.Request, a.Filter, a.Caller, watches));
    }

    private QueryOutcome<IReadOnlyList<ServiceTags>> MatchingServices(
        ClusterState state, DcSpecificRequest request, ListFilter<ServiceInstance> filter, ResolvedToken caller, WatchSet? watches)
    {
        (ulong index, ServiceDirectory found) = _filteredServices.Find(state, request, filter, caller.Authorizer, watches);
        return UnlessUnmodified(request, new(index, found.Services)) with { FilteredByAcls = found.HasHidden && !caller.IsAnonymous };
    }

    private ValueTask<RpcResult<IReadOnlyList<ServiceTags>>> ListAllServicesAsync(DcSpecificRequest request) => _queries.RunAsync(
        request,
        request,
        static (ClusterState state, DcSpecificRequest r, WatchSet? watches) => UnlessUnmodified(r, state.Services(watches)),
        static (state, _) => state.HasListedServices || state.HasFewInstances);

    private static QueryOutcome<IReadOnlyList<ServiceTags>> UnlessUnmodified(
        DcSpecificRequest request, QueryResult<IReadOnlyList<ServiceTags>> found) => request.IsUnmodified(found.Index)
        ? new QueryOutcome<IReadOnlyList<ServiceTags>>(found.Index, Unset.List<ServiceTags>(), NotModified: true) : found;

    private ValueTask<RpcResult<IReadOnlyList<ServiceName>>> ServiceListAsync(DcSpecificRequest request) => _queries.RunAsync(
        request,
        request.PeerName,
        static (ClusterState state, string peer, WatchSet? watches) =>
        {
            QueryResult<IReadOnlyList<ServiceTags>> found = state.ImportedFrom(peer).Services(watches);
            return new QueryOutcome<IReadOnlyList<ServiceName>>(
                found.Index, [.. found.Value.Select(static service => new ServiceName(service.Service))]);
        });

    private ValueTask<RpcResult<IReadOnlyList<ServiceInstance>>> ServiceNodesAsync(
        ServiceSpecificRequest request, AclFilter<IReadOnlyList<ServiceInstance>> acl) =>
        request.ServiceName.Length == 0 && request.ServiceAddress.Length == 0
            ? Failed<IReadOnlyList<ServiceInstance>>("Must provide service name")
            : _instances.RunAsync(request, acl);

    private async ValueTask<RpcResult<NodeServices?>> NodeServicesAsync(NodeSpecificRequest request, AclFilter<NodeServices?> acl)
    {
        RpcResult<NodeServiceList> found = await NodeServiceListAsync(request, acl.With<NodeServiceList>(NodeServiceList.Filter));
        return found.Error is { } error
            ? RpcResult<NodeServices?>.Fail(error)
            : RpcResult<NodeServices?>.Ok(NodeServices.Create(found.Value), found.Meta);
    }

    private ValueTask<RpcResult<NodeServiceList>> NodeServiceListAsync(NodeSpecificRequest request, AclFilter<NodeServiceList> acl)
    {
        if (request.Node.Length == 0) return Failed<NodeServiceList>(NodeMissing);
        if (!ListFilter<NodeService>.TryCreate(request, FilterSelectors.NodeService, out var filter, out string error))
            return Failed<NodeServiceList>(error);
        return _queries.RunAsync(
            request,
            (request.Node, request.PeerName, request.MergeCentralConfig, Filter: filter, Acl: acl),
            static (state, a, watches) =>
            {
                QueryResult<(Node Node, IReadOnlyList<NodeService> Services)?> found =
                    state.ImportedFrom(a.PeerName).NodeServices(a.Node, watches);
                if (found.Value is not { } value) return new QueryOutcome<NodeServiceList>(found.Index, NodeServiceList.None);
                NodeServiceList visible = a.Acl.Apply(new NodeServiceList(value.Node, value.Services), out bool isFiltered);
                ulong index = found.Index;
                if (a is { MergeCentralConfig: true, PeerName: "" } && visible.Services is { } services)
                {
                    QueryOutcome<IReadOnlyList<NodeService>> merged = CentralConfigMerge.Apply<NodeService>(
                        state, new(index, services), static service => service, static (_, service) => service, watches);
                    if (merged.Error is { } failure) return QueryOutcome<NodeServiceList>.Fail(failure);
                    (index, visible) = (merged.Index, visible with { Services = merged.Value });
                }

                IReadOnlyList<NodeService>? filtered = visible.Services is null ? null : a.Filter.Keep(visible.Services);
                return new QueryOutcome<NodeServiceList>(index, visible with { Services = Unset.AsNull(filtered) })
                {
                    FilteredByAcls = isFiltered,
                };
            },
            BlockingQuery.AlwaysShort);
    }

    private static QueryResult<IReadOnlyList<ServiceInstance>> Find(ClusterState state, ServiceSpecificRequest request, WatchSet? watches)
    {
        if (request.Connect) return state.ConnectServiceNodes(request.ServiceName, watches);
        return request.ServiceAddress.Length > 0
            ? state.ServiceNodesByAddress(request.ServiceAddress, watches)
            : state.ServiceNodes(request.ServiceName, watches);
    }

    private static IReadOnlyList<ServiceInstance> WithTags(ServiceSpecificRequest request, IReadOnlyList<ServiceInstance> instances) =>
        [.. instances.Where(instance => request.HasRequiredTags(instance.Service))];

    /// <summary>Validates a registration and normalizes it for the Raft log.</summary>
    /// <returns>An error message, or null if the registration is valid.</returns>
    private string? Prepare(ref RegisterRequest request)
    {
        if (RegistrationRules.CheckNode(request.Node, request.Id) is { } nodeError) return nodeError;
        if (request.Address.Length == 0 && !request.SkipNodeUpdate) return "Must provide address if SkipNodeUpdate is not set";
        if (request.Service is { } service)
        {
            if (RegistrationRules.Prepare(ref service) is { } serviceError) return serviceError;
            request = request with { Service = service };
        }

        if (request.RemovesLocality) request = request with { RemovesLocality = false };
        else if (_server.Config.ApiVersion.KeepsOmittedLocality) request = RegistrationRules.KeepLocality(request, _server.Store.Current);
        string node = request.Node;
        IEnumerable<HealthCheck> checks = request.Checks ?? [];
        if (request.Check is not null) checks = checks.Append(request.Check);
        List<HealthCheck> completed = [.. checks.Select(check => RegistrationRules.Complete(check, node))];
        request = request with { Check = null, Checks = completed.Count == 0 ? request.Checks : completed };
        return null;
    }

    private static RpcResult<bool> Outcome(in ProposalResult result) =>
        ProposalError.Describe(result) is { } error ? RpcResult<bool>.Fail(error) : RpcResult<bool>.Ok(true);

    private static ValueTask<RpcResult<T>> Failed<T>(string error) => new(RpcResult<T>.Fail(error));
}
