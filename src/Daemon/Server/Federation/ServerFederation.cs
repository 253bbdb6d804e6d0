using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Server.Replication;

namespace Consul.Fast.Daemon.Server.Federation;

/// <summary>A server's federation state subsystem.</summary>
internal sealed record ServerFederation(ILeaderRoutine LeaderRoutine)
{
    /// <summary>Registers the federation state service and creates the leader routine.</summary>
    public static ServerFederation Create(RpcContext rpc, MethodTable methods, ReplicationFailures failures)
    {
        ServerContext server = rpc.Server;
        new FederationService(server, rpc.Queries, rpc.Commands).AddTo(methods);
        return new ServerFederation(new FederationStateSync(
            server, rpc.Queries, rpc.Commands, rpc.Others, () => server.Network.Servers.All.All(static each => each.KnowsFederationStates),
            server.Agent.ReplicationToken, failures, server.Logger));
    }
}
