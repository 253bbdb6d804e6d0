using Consul.Fast.Daemon.Calls;
using Consul.Fast.Daemon.Calls.Methods;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server;

/// <summary>Checks, and service instances with the checks that decide their health. Thread safe.</summary>
internal sealed class HealthService
{
    private readonly ListQuery<ChecksInStateRequest, HealthCheck> _inState;
    private readonly ListQuery<NodeSpecificRequest, HealthCheck> _ofNode;
    private readonly ListQuery<ServiceSpecificRequest, HealthCheck> _ofService;
    private readonly ListQuery<ServiceSpecificRequest, CheckServiceNode> _instances;

    public HealthService(IServerContext server, BlockingQuery queries)
    {
        string datacenter = server.Datacenter;
        Selectable<HealthCheck> checks = FilterSelectors.HealthCheck;
        _inState = new(queries, datacenter, checks, static (state, request, watches) => state.ChecksInState(request.State, watches))
        {
            NodeOf = static (state, check) => state.FindNode(check.Node),
            NodeNameOf = static check => check.Node,
        };
        _ofNode = new(queries, datacenter, checks, static (state, request, watches) => state.NodeChecks(request.Node, watches))
        {
            IsShort = BlockingQuery.AlwaysShort,
            NodeNameOf = static check => check.Node,
        };
        _ofService = new(queries, datacenter, checks, FindChecks) { NodeNameOf = static check => check.Node };
        var counters = new ServiceQueryCounters(server.Metrics, "health");
        _instances = new(queries, datacenter, FilterSelectors.CheckServiceNode, FindHealthy)
        {
            NodeOf = static (_, instance) => instance.Node,
            NodeNameOf = static instance => instance.Node.Name,
            IsShort = static (state, request) => request.Connect || request.Ingress
                ? state.HasFewInstances
                : state.HasFewInstancesOf(request.ServiceName),
            Asked = counters.Asked,
            Found = counters.Found,
        };
    }

    public void AddTo(MethodTable table) => table
        .Serve(HealthMethods.ChecksInState, _inState.RunAsync)
        .Serve(HealthMethods.NodeChecks, _ofNode.RunAsync)
        .Serve(HealthMethods.ServiceChecks, _ofService.RunAsync)
        .Serve(HealthMethods.ServiceNodes, ServiceNodesAsync);

    private ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> ServiceNodesAsync(ServiceSpecificRequest request) =>
        request.ServiceName.Length == 0
            ? new(RpcResult<IReadOnlyList<CheckServiceNode>>.Fail("Must provide service name"))
            : _instances.RunAsync(request);

    private static QueryResult<IReadOnlyList<HealthCheck>> FindChecks(
        ClusterState state, ServiceSpecificRequest request, WatchSet? watches) => request.NodeMetaFilters is { Count: > 0 } nodeMeta
        ? state.ServiceChecks(request.ServiceName, nodeMeta, watches)
        : state.ServiceChecks(request.ServiceName, watches);

    private static QueryResult<IReadOnlyList<CheckServiceNode>> FindHealthy(
        ClusterState state, ServiceSpecificRequest request, WatchSet? watches)
    {
        QueryResult<IReadOnlyList<CheckServiceNode>> found = FindInstances(state, request, watches);
        if (request.HealthFilterType == 0) return found;
        bool onlyPassing = request.HealthFilterType != 1;
        return found with
        {
            Value = [.. found.Value.Where(instance => instance.Checks.All(
                check => check.Status != CheckStatus.Critical && (!onlyPassing || check.Status == CheckStatus.Passing)))],
        };
    }

    private static QueryResult<IReadOnlyList<CheckServiceNode>> FindInstances(
        ClusterState state, ServiceSpecificRequest request, WatchSet? watches)
    {
        // Tags do not count over the mesh.
        if (request.Connect) return state.CheckConnectServiceNodes(request.ServiceName, watches);
        // Tags count before gateways.
        if (request.Ingress && !request.TagFilter) return state.CheckIngressServiceNodes(request.ServiceName, watches);
        return state.CheckServiceNodes(request.ServiceName, request.RequiredTags, watches);
    }
}
