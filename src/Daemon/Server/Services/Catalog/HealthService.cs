using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The <c>Health</c> RPC endpoint, which lists health checks, and service instances with their checks. Thread safe.</summary>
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
        _inState = new(queries, datacenter, checks, FindInState)
        {
            GetNode = static (state, check) => state.FindNodeByName(check.Node),
            GetNodeName = static check => check.Node,
        };
        _ofNode = new(queries, datacenter, checks, static (state, request, watches) => state.NodeChecks(request.Node, watches))
        {
            IsShort = BlockingQuery.AlwaysShort,
            GetNodeName = static check => check.Node,
        };
        _ofService = new(queries, datacenter, checks, FindChecks)
        {
            GetNode = static (state, check) => state.FindNodeByName(check.Node),
            GetNodeName = static check => check.Node,
        };
        var counters = new ServiceQueryCounters(server.Metrics, "health");
        _instances = new(queries, datacenter, FilterSelectors.CheckServiceNode, FindInstances)
        {
            Narrow = Narrow,
            Service = (static instance => instance.Service, static (instance, service) => instance with { Service = service }),
            GetNode = static (_, instance) => instance.Node,
            GetNodeName = static instance => instance.Node.Name,
            IsShort = static (state, request) => request.Connect || request.Ingress
                ? state.HasFewInstances
                : state.HasFewInstancesOf(request.ServiceName),
            OnRequest = counters.Record,
            Found = counters.Found,
        };
    }

    public void AddTo(MethodTable table) => table
        .ServeNarrowed(HealthMethods.ChecksInState, _inState.RunAsync)
        .ServeNarrowed(HealthMethods.NodeChecks, _ofNode.RunAsync)
        .ServeNarrowed(HealthMethods.ServiceChecks, _ofService.RunAsync)
        .ServeNarrowed(HealthMethods.ServiceNodes, ServiceNodesAsync);

    private ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> ServiceNodesAsync(
        ServiceSpecificRequest request, AclFilter<IReadOnlyList<CheckServiceNode>> acl) => request.ServiceName.Length == 0
        ? new(RpcResult<IReadOnlyList<CheckServiceNode>>.Fail("Must provide service name"))
        : _instances.RunAsync(request, acl);

    private static QueryResult<IReadOnlyList<HealthCheck>> FindInState(
        ClusterState state, ChecksInStateRequest request, WatchSet? watches) => request.NodeMetaFilters is { Count: > 0 }
        ? state.ChecksInStateWithNodes(request.State, watches)
        : state.ChecksInState(request.State, watches);

    private static QueryResult<IReadOnlyList<HealthCheck>> FindChecks(
        ClusterState state, ServiceSpecificRequest request, WatchSet? watches) => request.NodeMetaFilters is { Count: > 0 }
        ? state.ServiceChecksWithNodes(request.ServiceName, watches)
        : state.ServiceChecks(request.ServiceName, watches);

    private static QueryResult<IReadOnlyList<CheckServiceNode>> FindInstances(
        ClusterState state, ServiceSpecificRequest request, WatchSet? watches)
    {
        if (request.Connect) return state.CheckConnectServiceNodes(request.ServiceName, watches);
        // As in Consul, a tag filter takes precedence over the ingress selector.
        if (request.Ingress && !request.TagFilter) return state.CheckIngressServiceNodes(request.ServiceName, watches);
        return state.CheckServiceNodes(request.ServiceName, watches);
    }

    private static IReadOnlyList<CheckServiceNode> Narrow(ServiceSpecificRequest request, IReadOnlyList<CheckServiceNode> instances) =>
        request.SelectsByTags || request.HealthFilterType != 0 ? KeepMatching(request, instances) : instances;

    private static IReadOnlyList<CheckServiceNode> KeepMatching(ServiceSpecificRequest request, IReadOnlyList<CheckServiceNode> instances)
    {
        bool byTags = request.SelectsByTags;
        long health = request.HealthFilterType;
        return [.. instances.Where(each => (!byTags || request.HasRequiredTags(each.Service)) && IsHealthy(each, health))];
    }

    /// <param name="filterType"><see cref="ServiceSpecificRequest.HealthFilterType"/>.</param>
    private static bool IsHealthy(CheckServiceNode instance, long filterType) => filterType switch
    {
        0 => true,
        1 => instance.Checks.All(static check => check.Status != CheckStatus.Critical),
        _ => instance.Checks.All(static check => check.Status == CheckStatus.Passing),
    };
}
