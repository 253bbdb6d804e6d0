using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The RPCs that count the catalog's contents. Thread safe.</summary>
internal sealed partial class UsageService(IServerContext server, BlockingQuery queries, DatacenterCaller others, ILogger logger)
{
    public void AddTo(MethodTable table) => table
        .Serve(UsageMethods.Usage, UsageAsync)
        .Serve(UsageMethods.CatalogOverview, OverviewAsync);

    /// <summary>Blocks only on the local catalog. As in Consul, a datacenter that fails to report is left out.</summary>
    private async ValueTask<RpcResult<UsageReport>> UsageAsync(OperatorUsageRequest request)
    {
        RpcResult<ServiceUsage> local = await queries.RunAsync(
            request, 0, static (state, _, watches) => (QueryOutcome<ServiceUsage>)state.Usage(watches));
        if (local.Error is { } error) return RpcResult<UsageReport>.Fail(error, local.Meta);
        IEnumerable<string> remote = request.Global ? server.Datacenters.Where(name => name != server.Datacenter) : [];
        SortedMap<ServiceUsage>?[] reports = await Task.WhenAll(remote.Select(name => RemoteUsageAsync(request, name)));
        var all = SortedMap<ServiceUsage>.Create(
            [new(server.Datacenter, local.Value), .. reports.SelectMany(static report => report ?? SortedMap<ServiceUsage>.Empty)]);
        return RpcResult<UsageReport>.Ok(new UsageReport(all), local.Meta);
    }

    private async Task<SortedMap<ServiceUsage>?> RemoteUsageAsync(OperatorUsageRequest request, string datacenter)
    {
        var remote = new OperatorUsageRequest
        {
            Datacenter = datacenter,
            Token = request.Token,
            AllowStale = request.AllowStale,
            Cancellation = request.Cancellation,
        };
        RpcResult<UsageReport> result = await others.CallAsync(UsageMethods.Usage, remote, datacenter);
        if (result.Error is not { } error) return result.Value.Usage;
        LogLeftOut(logger, datacenter, error);
        return null;
    }

    private ValueTask<RpcResult<CatalogSummary>> OverviewAsync(DcSpecificRequest request) =>
        queries.RunAsync(request, 0, static (state, _, watches) =>
        {
            QueryResult<IReadOnlyList<NodeInfo>> nodes = state.NodeDump(watches);
            return new QueryOutcome<CatalogSummary>(nodes.Index, new CatalogSummary(
                Summarize(nodes.Value.Select(static node => ("", WorstStatus(node, serviceId: "")))),
                Summarize(nodes.Value.SelectMany(
                    static node => node.Services, static (node, service) => (service.Service, WorstStatus(node, service.Id)))),
                Summarize(nodes.Value.SelectMany(static node => node.Checks, static (_, check) => (check.Name, check.Status)))));
        });

    /// <param name="serviceId">Empty for the node's own checks.</param>
    private static string WorstStatus(NodeInfo node, string serviceId) =>
        CheckCounts.Create(node.Checks.Where(check => check.ServiceId == serviceId)) switch
        {
            { Critical: > 0 } => CheckStatus.Critical,
            { Warning: > 0 } => CheckStatus.Warning,
            _ => CheckStatus.Passing,
        };

    private static HealthSummary[] Summarize(IEnumerable<(string Name, string Status)> items) =>
    [
        .. items.GroupBy(static item => item.Name, static item => item.Status)
            .OrderBy(static group => group.Key, StringComparer.Ordinal)
            .Select(static group => new HealthSummary(
                group.Key, group.Count(), group.Count(static status => status == CheckStatus.Passing),
                group.Count(static status => status == CheckStatus.Warning), group.Count(static status => status == CheckStatus.Critical))),
    ];

    [LoggerMessage(5477, LogLevel.Warning, "usage report leaves out a datacenter: datacenter={Datacenter} error={Error}")]
    private static partial void LogLeftOut(ILogger logger, string datacenter, string error);
}
