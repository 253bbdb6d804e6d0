using System.Diagnostics;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The <c>DiscoveryChain</c> RPC endpoint, which compiles a service's discovery chain. Thread safe.</summary>
internal sealed class DiscoveryChainService(IServerContext server, BlockingQuery queries)
{
    private const string NoCaConfigured = "no cluster ca config setup";

    private readonly IMetricSeries _read = server.Metrics.Series(MetricKind.Sample, "discovery_chain.get");

    public void AddTo(MethodTable table) => table.Serve(
        DiscoveryChainMethods.Get, request => GetAsync(request).MeasuredAsync(_read, Stopwatch.GetTimestamp()));

    /// <summary>Returns the mesh's trust domain, or null until the CA is configured.</summary>
    public static string? TrustDomain(ClusterState state, WatchSet? watches) =>
        state.CaConfiguration(watches) is { } ca ? ca.ClusterId.ToLowerInvariant() + ".consul" : null;

    private ValueTask<RpcResult<CompiledDiscoveryChain?>> GetAsync(DiscoveryChainRequest request)
    {
        if (request.Name.Length == 0) return new(RpcResult<CompiledDiscoveryChain?>.Fail("Must provide service name"));
        var query = new Reading(request, server.Datacenter);
        return queries.RunAsync(request, query, static (state, reading, watches) => reading.Run(state, watches));
    }

    /// <summary>One blocking query, which may be evaluated repeatedly until its result changes.</summary>
    private sealed class Reading(DiscoveryChainRequest request, string datacenter)
    {
        private static readonly Func<CompiledDiscoveryChain?, CompiledDiscoveryChain?, bool> s_isSame =
            static (before, now) => before is not null && now is not null && ServiceChain.Same(before, now);

        public QueryOutcome<CompiledDiscoveryChain?> Run(ClusterState state, WatchSet? watches)
        {
            if (TrustDomain(state, watches) is not { } trustDomain) return QueryOutcome<CompiledDiscoveryChain?>.Fail(NoCaConfigured);
            string @namespace = request.EvaluateInDatacenter.Length == 0 ? datacenter : request.EvaluateInDatacenter;
            QueryResult<ServiceChain> found = state.DiscoveryChain(
                new DiscoveryChainQuery(request.Name, @namespace, datacenter, trustDomain)
                {
                    OverrideMeshGateway = request.OverrideMeshGateway.Mode,
                    OverrideProtocol = request.OverrideProtocol,
                    OverrideConnectTimeoutNs = request.OverrideConnectTimeoutNs,
                    HasPartitions = request.EvaluateInPartition != PartitionName.None,
                },
                watches);
            if (found.Value.Chain is not { } chain) return QueryOutcome<CompiledDiscoveryChain?>.Fail(found.Value.Error!);
            QueryResult<ServiceAddresses?> virtualIps = state.GetVirtualIps(request.Name, watches);
            if (virtualIps.Value is { } own) chain = chain with { AutoVirtualIps = [own.Automatic], ManualVirtualIps = own.Manual };
            bool isDefault = !found.Value.HasEntries && virtualIps.Value is null;
            return new(Math.Max(found.Index, virtualIps.Index), chain, NotFound: isDefault, IsSame: s_isSame);
        }
    }
}
