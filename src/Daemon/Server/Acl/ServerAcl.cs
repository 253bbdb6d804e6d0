using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Server.Replication;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>A server's ACL subsystem.</summary>
/// <param name="Failures">Collects the failures of all replicators, for the ACL replication status.</param>
/// <param name="LeaderRoutines">In start order.</param>
internal sealed record ServerAcl(
    AclContext Context, ReplicationFailures Failures, AclLeaderRoutine Maintenance, IReadOnlyList<ILeaderRoutine> LeaderRoutines)
{
    /// <summary>Registers the ACL services and creates the leader routines.</summary>
    public static ServerAcl Create(RpcContext rpc, MethodTable methods, FirstReplicationGuard guard)
    {
        ServerContext server = rpc.Server;
        AgentConfig config = server.Agent.Config;
        ILogger logger = server.CreateLogger("agent.server.acl");
        var context = new AclContext(server, rpc.Queries, rpc.Commands, rpc.Others);
        var replication = new AclReplication(context, config.Acl.EnableTokenReplication, server.Agent.ReplicationToken, logger, guard);
        replication.AddTo(methods);
        AclServices.AddTo(methods, context, config.Node.DataDir, logger);
        var maintenance = new AclLeaderRoutine(context, config.Acl, server.Logger);
        return new ServerAcl(context, replication.Failures, maintenance, [maintenance, replication]);
    }
}
