using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>The leader routine for peering streams. Nothing about a stream outlives its term. Thread safe.</summary>
internal sealed class PeerStreamManager(PeerContext context) : ILeaderRoutine, IPeeringStreams
{
    private readonly BackgroundTask _task = new("peering streams", context.Time, context.Logger);
    private readonly SecretExchanger _exchanger = new(context);
    private volatile PeerTerm? _term;

    /// <summary>Null unless this server is the leader and peering is enabled.</summary>
    public PeerTerm? Term => _term is { Leadership.IsCancellationRequested: false } term ? term : null;

    /// <inheritdoc/>
    public ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        // The term must exist before leadership is established, so it is created on this thread.
        if (context.Server.Config.Connect.PeeringEnabled)
            _task.Start([stop => (_term = new PeerTerm(context, stop)).RunAsync()], leadership);
        return default;
    }

    /// <inheritdoc/>
    public async ValueTask StopAsync()
    {
        await _task.StopAsync();
        _term = null;
    }

    /// <inheritdoc/>
    public PeeringStreamReport? Find(string peeringId) => Term?.FindLink(peeringId)?.Report;

    /// <inheritdoc/>
    public ValueTask<IDisposable> LockRecordsAsync() => context.LockRecordsAsync();

    /// <inheritdoc/>
    public ValueTask<RpcResult<IAsyncDisposable?>> OpenGatewayRouteAsync(ClusterPeering dialer) =>
        ProvisionalPeering.CreateAsync(context, dialer);

    /// <inheritdoc/>
    public ValueTask<RpcResult<string>> ExchangeSecretAsync(ClusterPeering dialer, string establishmentSecret) => Term is { } term
        ? _exchanger.ExchangeAsync(dialer, establishmentSecret, term.Leadership) : new(RpcResult<string>.Fail(RpcErrors.NoLeader));

    /// <inheritdoc/>
    public RpcResult<IReadOnlyList<string>> FindAdvertisedAddresses(ClusterState state) =>
        PeerRoutes.FindAdvertised(state) is { Count: > 0 } addresses ? RpcResult<IReadOnlyList<string>>.Ok(addresses)
        : RpcResult<IReadOnlyList<string>>.Fail(PeerRoutes.UsesGateways(state)
            ? "servers are configured to PeerThroughMeshGateways, but no mesh gateway instances are registered"
            : "no server has an open gRPC TLS port in the catalog; check ports.grpc_tls and the servers' logs");
}
