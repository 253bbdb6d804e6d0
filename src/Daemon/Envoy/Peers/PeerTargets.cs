using System.Globalization;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Gateways;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Peers;

/// <summary>The WAN addresses of the mesh gateways through which a peer exports a service.</summary>
/// <param name="ViaLocalGateways">Lists the local mesh gateways instead, which are healthy only while one of the peer's is.</param>
internal sealed record PeerGatewaysTarget(InstancesQuery Instances, bool ViaLocalGateways = false) : GatewayTarget
{
    protected override bool AllowsHostnames => !ViaLocalGateways;

    public override IEnumerable<LbEndpoint>? Load(IMeshSnapshot snapshot)
    {
        IEnumerable<LbEndpoint>? remote = snapshot.Get(Instances)?.Where(static instance => instance.Service.Connect.PeerMeta is not null)
            .Select(static instance => LbEndpoint.From(instance, wan: true)).Where(static endpoint => endpoint.IsDialable);
        if (!ViaLocalGateways) return remote;

        IReadOnlyList<CheckServiceNode>? local = snapshot.Get(new MeshGatewaysQuery(snapshot.Agent.Datacenter));
        if (remote is null || local is null) return null;
        bool isReachable = remote.Any(static endpoint => endpoint.IsHealthy);
        return local.Select(static gateway => LbEndpoint.From(gateway, wan: false))
            .Select(gateway => gateway with { IsHealthy = gateway.IsHealthy && isReachable });
    }
}

/// <summary>The gRPC TLS ports of the local servers, which accept the streams of peers.</summary>
internal sealed record AcceptingServersTarget : GatewayTarget
{
    public override IEnumerable<LbEndpoint>? Load(IMeshSnapshot snapshot) => snapshot.Get(ServerTarget.QueryServers(snapshot))
        ?.Select(static server => GetEndpoint(server, wan: false)).Where(static endpoint => endpoint.IsDialable);

    /// <summary>The port is zero if the server has not opened it.</summary>
    public static LbEndpoint GetEndpoint(CheckServiceNode server, bool wan) =>
        LbEndpoint.From(server, wan) with { Port = FindPort(server.Service) };

    private static int FindPort(NodeService server) =>
        server.Meta is { } meta && meta.TryGetValue("grpc_tls_port", out string text)
        && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int port) ? port : 0;
}

/// <summary>The addresses at which a peer accepts the stream, as <c>host:port</c>.</summary>
internal sealed record PeerServersTarget(ValueList<string> ServerAddresses) : GatewayTarget
{
    public override IEnumerable<LbEndpoint> Load(IMeshSnapshot snapshot) =>
        ServerAddresses.Select(Parse).Where(static endpoint => endpoint.IsDialable);

    private static LbEndpoint Parse(string address)
    {
        int colon = address.LastIndexOf(':');
        int port = int.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int parsed) ? parsed : 0;
        return new LbEndpoint(address[..Math.Max(colon, 0)].Trim('[', ']'), port, IsHealthy: true, Weight: 1);
    }
}
