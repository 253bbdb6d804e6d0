using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>
/// Makes the local mesh gateways forward to a peer's servers while a peering is being established. Gateways learn such routes only from
/// stored peerings. The record has its own name, so a failed request leaves an earlier peering unchanged.
/// </summary>
internal sealed class ProvisionalPeering(PeerContext context, ClusterPeering record) : IAsyncDisposable
{
    /// <summary>How long a leader keeps a record. It outlasts a request, and then removes what another leader or a restore left.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    /// <inheritdoc cref="IPeeringStreams.OpenGatewayRouteAsync"/>
    public static async ValueTask<RpcResult<IAsyncDisposable?>> CreateAsync(PeerContext context, ClusterPeering dialer)
    {
        if (PeerRoutes.FindLocalGateways(context.State).Count == 0) return RpcResult<IAsyncDisposable?>.Ok(null);
        string id = Guid.NewGuid().ToString();
        var record = new ClusterPeering
        {
            Id = id,
            Name = ClusterPeering.ProvisionalPrefix + id,
            State = PeeringState.Establishing,
            PeerServerName = dialer.PeerServerName,
            PeerServerAddresses = dialer.DialedAddresses,
        };
        return await context.ApplyAsync(new PeeringWriteRequest(record, Secrets: null)) is { } error
            ? RpcResult<IAsyncDisposable?>.Fail(error) : RpcResult<IAsyncDisposable?>.Ok(new ProvisionalPeering(context, record));
    }

    /// <summary>Marks the record for deletion. Its <see cref="PeeringWorker"/> removes it, and repeats this if it fails.</summary>
    public async ValueTask DisposeAsync()
    {
        ClusterPeering deleted = record.MarkDeleted(GoTime.From(context.Time.GetUtcNow().UtcDateTime));
        if (await context.ApplyAsync(new PeeringWriteRequest(deleted, Secrets: null)) is { } error)
            PeerStreamLog.RemovalFailed(context.Logger, record.Name, error);
    }
}
