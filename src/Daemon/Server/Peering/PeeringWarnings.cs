using System.Net;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>Describes the peering requests that succeed, but are usually mistakes. The result is empty for any other request.</summary>
internal static class PeeringWarnings
{
    public static string ForToken(AddressConfig addresses, PeeringToken token)
    {
        bool isReachable = token.ManualServerAddresses is not null || addresses.GrpcTls.Any(listener =>
            listener.EndPoint?.Address is { } ip && (!IPAddress.IsLoopback(ip) || ip.Equals(addresses.AdvertiseLan)));
        return isReachable ? ""
            : $"the peer cannot reach the leader at {addresses.AdvertiseLan}, because its gRPC TLS port listens only on "
                + $"{string.Join(", ", addresses.GrpcTls)}: set addresses.grpc_tls on the servers";
    }

    /// <summary>Exports belong to a name, so they also reach a cluster that gets the name of a deleted or terminated peering.</summary>
    public static string ForExports(ClusterState state, string peer) => state.ListedExports(peer).Any()
        ? $"the exported-services entry already lists services for {peer}, and the cluster that connects under that name receives them"
        : "";

    /// <param name="state">The state before the dialer is written.</param>
    public static string ForDialer(ClusterState state, ClusterPeering dialer)
    {
        ClusterPeering? stored = state.PeeringById(dialer.Id, watches: null).Value;
        string inherited = stored is null ? ForExports(state, dialer.Name)
            : stored.PeerServerName == dialer.PeerServerName ? ""
            : $"the token is from another cluster than the earlier peering {dialer.Name}, and that cluster now receives its exports: "
                + $"{GoText.Quote(dialer.PeerServerName)} replaces {GoText.Quote(stored.PeerServerName)}";
        ClusterPeering? displaced = state.Peerings(watches: null).Value
            .FirstOrDefault(other => other.IsActive && other.Id != dialer.Id && other.PeerId == dialer.PeerId);
        return displaced is null ? inherited : Join(
            inherited, $"the token replaces that of the peering {displaced.Name}, which therefore stops working; delete that peering");
    }

    public static string Join(params string[] warnings) => string.Join("; ", warnings.Where(static warning => warning.Length > 0));
}
