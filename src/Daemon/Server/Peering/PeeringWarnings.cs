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

    /// <param name="state">The state before the dialer is written.</param>
    public static string ForDialer(ClusterState state, ClusterPeering dialer)
    {
        ClusterPeering[] active = [.. state.Peerings(watches: null).Value.Where(static peering => peering.IsActive)];
        if (active.FirstOrDefault(old => old.Id == dialer.Id && old.PeerServerName != dialer.PeerServerName) is { } replaced)
        {
            return $"the token is from another cluster than the earlier peering {dialer.Name}, and that cluster now receives its exports: "
                + $"{GoText.Quote(dialer.PeerServerName)} replaces {GoText.Quote(replaced.PeerServerName)}";
        }

        return active.FirstOrDefault(other => other.Id != dialer.Id && other.PeerId == dialer.PeerId) is { } displaced
            ? $"the token replaces that of the peering {displaced.Name}, which therefore stops working; delete that peering" : "";
    }
}
