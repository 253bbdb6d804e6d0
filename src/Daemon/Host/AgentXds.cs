using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Delta;
using Consul.Fast.Daemon.Xds.Proxyless;
using Consul.Fast.Daemon.Xds.Watches;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.Host;

/// <summary>Wires the xDS protocols to the gRPC ports.</summary>
internal static class AgentXds
{
    public static void AddTo(
        GrpcRouter router, MeshWatcher mesh, ITokenResolver callers, TokenStore tokens, AgentCaches caches, TimerWheel timers,
        AgentProcessContext context)
    {
        var streams = new AdsContext(callers, caches.Cache.Authorizer, timers, context.Logging.CreateLogger("agent.envoy.xds"));
        var ads = new AdsService(router, streams, context.Metrics);
        ads.Add(AdsService.DeltaPath, stream => DeltaSession.RunAsync(stream, mesh));
        ads.Add(AdsService.StateOfTheWorldPath, new ProxylessService(mesh, () => tokens.User, timers.Time).RunAsync);
    }
}
