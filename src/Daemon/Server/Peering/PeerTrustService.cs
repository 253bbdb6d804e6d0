using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>The RPCs that read the peers' trust bundles, and which peers may use a service. Thread safe.</summary>
/// <param name="isEnabled">Whether peering is enabled. If not, proxies trust no peer, even if a bundle is stored.</param>
internal sealed class PeerTrustService(BlockingQuery queries, bool isEnabled)
{
    public void AddTo(MethodTable table) => table
        .Serve(PeeringMethods.TrustBundleRead, ReadAsync)
        .Serve(PeeringMethods.TrustBundlesByService, ListAsync)
        .Serve(PeeringMethods.ResolvedExports, ListExportsAsync);

    private ValueTask<RpcResult<PeeringTrustBundle?>> ReadAsync(PeeringReadRequest request) => queries.RunAsync(
        request,
        (request.Name, IsEnabled: isEnabled),
        static (state, a, watches) =>
        {
            QueryResult<PeeringTrustBundle?> found = a.IsEnabled ? state.TrustBundle(a.Name, watches) : default;
            return new QueryOutcome<PeeringTrustBundle?>(found.Index, found.Value, NotFound: found.Value is null);
        });

    private ValueTask<RpcResult<IReadOnlyList<PeeringTrustBundle>>> ListAsync(ServiceSpecificRequest request)
    {
        bool isGateway = request.ServiceKind == ServiceKinds.MeshGateway;
        if (!isGateway && request.ServiceName.Length == 0)
            return new(RpcResult<IReadOnlyList<PeeringTrustBundle>>.Fail("Must provide a service name, or the kind mesh-gateway"));
        return queries.RunAsync(request, (request.ServiceName, IsGateway: isGateway, IsEnabled: isEnabled), static (state, a, watches) =>
        {
            if (!a.IsEnabled) return new QueryOutcome<IReadOnlyList<PeeringTrustBundle>>(0, []);
            QueryResult<IReadOnlyList<PeeringTrustBundle>> found =
                a.IsGateway ? state.TrustBundles(watches) : state.TrustBundlesOfConsumers(a.ServiceName, watches);
            // Every proxy watches this list, and most changes to the exports concern other services.
            return new QueryOutcome<IReadOnlyList<PeeringTrustBundle>>(
                found.Index, found.Value, IsSame: static (before, after) => before.SequenceEqual(after));
        });
    }

    private ValueTask<RpcResult<IReadOnlyList<ResolvedExportedService>>> ListExportsAsync(DcSpecificRequest request) =>
        queries.RunAsync(request, 0, static (state, _, watches) =>
        {
            QueryResult<IReadOnlyList<ResolvedExport>> found = state.ResolvedExports(watches);
            return new QueryOutcome<IReadOnlyList<ResolvedExportedService>>(
                found.Index, [.. found.Value.Select(static export => new ResolvedExportedService(export.Service, new(export.Peers)))]);
        });
}
