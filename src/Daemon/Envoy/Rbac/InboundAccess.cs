using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Rbac;

/// <summary>Who may connect to a service.</summary>
/// <param name="Intentions">Highest precedence first.</param>
/// <param name="Peers">The cluster peers to which the service is exported.</param>
internal sealed record InboundAccess(IReadOnlyList<Intention> Intentions, TrustedPeers Peers)
{
    /// <returns>Null until the intentions and the trust bundles have been loaded.</returns>
    public static InboundAccess? Load(IMeshSnapshot snapshot, string service)
    {
        if (snapshot.Get(new IntentionsQuery(service)) is not { } matches) return null;
        TrustedPeers? peers = matches.HasPeers ? snapshot.Get(new TrustedPeersQuery(new ConsumerBundlesQuery(service))) : TrustedPeers.None;
        return peers is null ? null : new InboundAccess(matches.Intentions, peers);
    }

    /// <summary>Returns whether <see cref="Load"/> fails because a query is denied, rather than loading.</summary>
    public static bool IsRejected(IMeshSnapshot snapshot, string service) => snapshot.IsRejected(new IntentionsQuery(service))
        || (snapshot.Get(new IntentionsQuery(service)) is { HasPeers: true } && snapshot.IsRejected(new ConsumerBundlesQuery(service)));
}
