using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Net.Names;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>Finds the addresses at which peers reach this cluster, and through which this cluster reaches a peer.</summary>
internal static class PeerRoutes
{
    private const string ServerService = "consul";

    public static bool UsesGateways(ClusterState state) =>
        state.ConfigEntry(ConfigEntryKinds.Mesh, ConfigEntryKinds.Mesh, watches: null).Value
            is MeshConfigEntry { Peering.PeerThroughMeshGateways: true };

    /// <summary>
    /// Returns the addresses for tokens and address updates. Failed servers are included: one may be the leader by the time that a dialer
    /// needs the list, and the dialer receives no update while it is disconnected.
    /// </summary>
    public static IReadOnlyList<string> FindAdvertised(ClusterState state) => Limit(UsesGateways(state)
        ? GetGateways(state).Select(static gateway => Format(LbEndpoint.From(gateway, wan: true)))
        : state.CheckServiceNodes(ServerService, watches: null).Value.Select(GetServerAddress));

    /// <summary>Returns the address that is advertised for a server; null if there is none.</summary>
    public static string? FindServer(ClusterState state, string node) => UsesGateways(state) ? null
        : Limit(state.CheckServiceNodes(ServerService, watches: null).Value
            .Where(server => server.Node.Name.Equals(node, StringComparison.OrdinalIgnoreCase)).Select(GetServerAddress)).FirstOrDefault();

    /// <summary>Returns the local gateways that a dialer tries before the peer's own addresses.</summary>
    public static IReadOnlyList<string> FindLocalGateways(ClusterState state) => UsesGateways(state)
        ? Limit(GetGateways(state).Where(static gateway => ExportEncoder.MergeChecks(gateway.Checks) != CheckStatus.Critical)
            .Select(static gateway => Format(LbEndpoint.From(gateway, wan: false))))
        : [];

    private static IReadOnlyList<CheckServiceNode> GetGateways(ClusterState state) =>
        state.ServiceDump(ServiceKinds.MeshGateway, watches: null).Value;

    /// <summary>A peer rejects a whole list for one invalid address, such as that of a server without a gRPC TLS port.</summary>
    private static List<string> Limit(IEnumerable<string> addresses) =>
    [
        .. addresses.Where(static address => PeerServerAddress.Split(address, out _, out _) is null).Distinct()
            .Take(ImportDecoder.AddressesMax),
    ];

    private static string GetServerAddress(CheckServiceNode server) => Format(AcceptingServersTarget.GetEndpoint(server, wan: true));

    private static string Format(LbEndpoint endpoint) => HostPort.WithPort(endpoint.Address, (int)endpoint.Port);
}
