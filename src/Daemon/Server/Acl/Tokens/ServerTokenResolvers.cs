using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Assembles a server's chain of token resolvers.</summary>
internal static class ServerTokenResolvers
{
    public static PrimaryRouting CreateRouting(ServerDependencies agent) => new(
        agent.Config.Acl.Enabled, agent.Config.Node.Datacenter, agent.Config.Node.PrimaryDatacenter,
        () => agent.Config.Acl.EnableTokenReplication && agent.ReplicationToken().Length > 0)
    {
        HasMesh = agent.Config.Connect.Enabled,
        HasPeering = agent.Config.Connect.PeeringEnabled,
    };

    /// <param name="routes">Sends RPCs to the leader and the primary datacenter. Deferred, because the routes need the resolver.</param>
    public static ITokenResolver Create(
        ServerDependencies agent, ServerRaft raft, ServerReadiness readiness, PrimaryRouting routing, Deferred<ServerRoutes> routes)
    {
        if (!routing.IsEnabled) return OpenAccess.Instance;
        ILogger logger = agent.Loggers.CreateLogger("agent.server.acl");
        var tokens = new StartupTokenResolver(
            CreateCaughtUp(agent, raft, readiness, routing, routes, logger), raft.Store, raft.Storage.Log, () => raft.Node.Status,
            CreateScratch, agent.MasterToken, logger);
        return new TimedTokenResolver(tokens, agent.Metrics);

        (StateStore, LocalTokenResolver) CreateScratch()
        {
            var scratch = new StateStore(new WatchHub(agent.Timers), agent.Time);
            return (scratch, new LocalTokenResolver(agent.Config, scratch, agent.MasterToken, agent.Time, logger));
        }
    }

    /// <summary>Creates the resolver for a server that has applied its log.</summary>
    private static ITokenResolver CreateCaughtUp(
        ServerDependencies agent, ServerRaft raft, ServerReadiness readiness, PrimaryRouting routing, Deferred<ServerRoutes> routes,
        ILogger logger)
    {
        AgentConfig config = agent.Config;
        var stored = new LeaderFallbackResolver(
            new LocalTokenResolver(config, raft.Store, agent.MasterToken, agent.Time, logger), raft.Store,
            new TokenAuthorityFinder(agent, raft, readiness).FindAsync,
            request => routes.Value.Others.CallAsync(AclTokenMethods.Read, request), config.Node.Datacenter, agent.Time);
        if (routing.IsPrimary) return stored;
        var primary = new ServerTokenSource(() => routes.Value.Own, config.Node.Datacenter, routing.Primary);
        var remote = new RemoteTokenResolver(
            config, new SecondaryTokenSource(raft.Store, primary), agent.MasterToken, agent.Time, agent.Metrics, logger)
        {
            // The status is published after the state, and the state may lag behind the log.
            GetLogEnd = () => Math.Max(raft.Node.Status.LastLogIndex, raft.Store.Current.LastIndex),
        };
        return config.Acl.EnableTokenReplication ? new ReplicatedTokenResolver(raft.Store, stored, remote) : remote;
    }
}
