using System.Globalization;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server.PeerStreams.Wire;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.PeerStreams.Core;

/// <summary>Finds the addresses at which peers reach this cluster, and through which this cluster reaches a peer.</summary>
internal static class PeerRoutes
{
    private const string ServerService = "consul", Wan = "wan";

    public static bool UsesGateways(ClusterState state) =>
        state.ConfigEntry(ConfigEntryKinds.Mesh, ConfigEntryKinds.Mesh, watches: null).Value
            is MeshConfigEntry { Peering.PeerThroughMeshGateways: true };

    /// <summary>
    /// Returns the addresses for tokens and address updates. Failed servers are included: one may be the leader by the time that a dialer
    /// needs the list, and the dialer receives no update while it is disconnected.
    /// </summary>
    public static IReadOnlyList<string> FindAdvertised(ClusterState state) => Limit(UsesGateways(state)
        ? GetGateways(state).Select(static gateway => GetAddress(gateway, isWan: true))
        : state.CheckServiceNodes(ServerService, watches: null).Value.Select(GetServerAddress));

    /// <summary>Returns the address that is advertised for a server; null if there is none.</summary>
    public static string? FindServer(ClusterState state, string node) => UsesGateways(state) ? null
        : state.CheckServiceNodes(ServerService, watches: null).Value
            .Where(server => server.Node.Name.Equals(node, StringComparison.OrdinalIgnoreCase)).Select(GetServerAddress).FirstOrDefault();

    /// <summary>Returns the local gateways that a dialer tries before the peer's own addresses.</summary>
    public static IReadOnlyList<string> FindLocalGateways(ClusterState state) => UsesGateways(state)
        ? Limit(GetGateways(state).Where(static gateway => ExportEncoder.MergeChecks(gateway.Checks) != CheckStatus.Critical)
            .Select(static gateway => GetAddress(gateway, isWan: false)))
        : [];

    public static IReadOnlyList<string> GetPeerAddresses(ClusterPeering dialer) =>
        dialer.ManualServerAddresses is { Count: > 0 } manual ? manual : dialer.PeerServerAddresses ?? [];

    private static IReadOnlyList<CheckServiceNode> GetGateways(ClusterState state) =>
        state.ServiceDump(ServiceKinds.MeshGateway, watches: null).Value;

    /// <summary>A peer rejects a whole list for one invalid address.</summary>
    private static List<string> Limit(IEnumerable<string?> addresses) =>
    [
        .. addresses.OfType<string>().Where(static address => PeerServerAddress.Split(address, out _, out _) is null).Distinct()
            .Take(ImportDecoder.AddressesMax),
    ];

    private static string? GetServerAddress(CheckServiceNode server) =>
        server.Service.Meta is { } meta && meta.TryGetValue(ServerTags.GrpcTlsPortTag, out string text)
        && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int port)
            ? PeerServerAddress.Join(GetHost(server.Node, isWan: true), port) : null;

    private static string GetAddress(CheckServiceNode gateway, bool isWan)
    {
        NodeService service = gateway.Service;
        ServiceAddress address = isWan && service.TaggedAddresses is { } tagged && tagged.TryGetValue(Wan, out ServiceAddress wan)
            ? wan : new ServiceAddress(service.Address, service.Port);
        return PeerServerAddress.Join(
            address.Address.Length > 0 ? address.Address : GetHost(gateway.Node, isWan), address.Port != 0 ? address.Port : service.Port);
    }

    private static string GetHost(Node node, bool isWan) =>
        isWan && node.TaggedAddresses is { } tagged && tagged.TryGetValue(Wan, out string wan) && wan.Length > 0 ? wan : node.Address;
}
