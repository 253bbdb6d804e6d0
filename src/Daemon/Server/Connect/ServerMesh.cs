using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Connect.Vault;
using Consul.Fast.Daemon.Server.Intentions;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Server.Peering;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Daemon.Server.Services;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>A server's service mesh subsystem: the CA, intentions and config entries.</summary>
/// <param name="Ca">The CA, which is also a leader routine.</param>
/// <param name="ConfigRoutines">The leader routines for intentions and config entries, in start order.</param>
internal sealed record ServerMesh(
    CertificateAuthority Ca, ConnectCaService Signing, ConfigEntryBootstrap Bootstrap, IReadOnlyList<ILeaderRoutine> ConfigRoutines)
{
    /// <summary>Registers the mesh services and creates the leader routines.</summary>
    public static ServerMesh Create(RpcContext rpc, MethodTable methods, ReplicationFailures failures, FirstReplicationGuard guard)
    {
        ServerContext server = rpc.Server;
        AgentConfig config = server.Agent.Config;
        Func<string> token = server.Agent.ReplicationToken;
        var options = new ConnectOptions
        {
            Initial = InitialCaConfiguration.Create(config.Connect, config.ApiVersion),
            ReplicationToken = token,
            CreateVaultHandler = settings => VaultTransport.CreateHandler(settings, server.Agent.Network),
        };
        var connect = new ConnectContext(server, rpc.Commands, rpc.Others, options);
        var ca = new CertificateAuthority(connect, server.CreateLogger("agent.server.connect"));
        var signing = new ConnectCaService(connect, rpc.Queries, ca);
        signing.AddTo(methods);
        AddConfigServices(methods, server, rpc.Queries, rpc.Commands, server.Agent.Loggers);

        var migration = new IntentionMigration(
            server, rpc.Commands, rpc.Others, () => server.Network.Servers.All.All(static each => each.KnowsIntentionEntries), token,
            server.Logger, guard);
        var replication = new ConfigEntryReplication(
            server, rpc.Commands, rpc.Others, token, failures, server.CreateLogger("agent.server.replication.config_entry"), guard);
        var bootstrap = new ConfigEntryBootstrap(server, rpc.Commands, server.Logger) { Entries = config.BootstrapEntries };
        return new ServerMesh(ca, signing, bootstrap, [migration, replication, bootstrap]);
    }

    /// <summary>Registers the mesh services that do not need the CA.</summary>
    public static void AddConfigServices(
        MethodTable methods, IServerContext server, BlockingQuery queries, CommandProposer commands, ILoggerFactory loggers)
    {
        new ConfigEntryService(server, queries, commands, loggers.CreateLogger("agent.server.config_entry")).AddTo(methods);
        new IntentionService(server, queries, commands, loggers.CreateLogger("agent.server.intentions")).AddTo(methods);
        new MeshViewService(server, queries).AddTo(methods);
        new PeerTrustService(queries, server.Config.Connect.PeeringEnabled).AddTo(methods);
        new DiscoveryChainService(server, queries).AddTo(methods);
    }
}
