using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Role;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Grpc;

namespace Consul.Fast.Daemon.Server.Dataplanes;

/// <summary>The parts of a server that serve proxies without a client agent.</summary>
internal sealed record ServerDataplanes(IProxyCatalog Catalog, StreamBalancer Streams, BootstrapGrpcService Bootstrap, CaGrpcService Ca)
{
    public static ServerDataplanes Create(RpcContext rpc, MethodTable methods, ServerRoutes routes)
    {
        ServerContext server = rpc.Server;
        var streams = new StreamBalancer(
            new ReadyServers(server, server.Network.Servers).GetLocalShare, server.Config.Server.XdsUpdatesPerSecond, server.Metrics,
            server.Time);
        return new ServerDataplanes(
            new ProxyCatalog(server, rpc.Gate, methods, streams),
            streams,
            new BootstrapGrpcService(server, rpc.Gate, routes, server.CreateLogger("agent.server.grpc")),
            new CaGrpcService(server, rpc.Gate, new GrpcCallers(server, rpc.Gate), routes));
    }

    /// <param name="router">The methods that are served with xDS, and therefore never over plaintext on a port that has TLS.</param>
    public void AddTo(GrpcRouter router)
    {
        Bootstrap.AddTo(router);
        Ca.AddTo(router);
    }
}
