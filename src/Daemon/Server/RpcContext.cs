using Consul.Fast.Daemon.Server.Forwarding;

namespace Consul.Fast.Daemon.Server;

/// <summary>How services and leader routines read the state, write to it, and reach other datacenters.</summary>
/// <param name="Others">Sends RPCs to other datacenters.</param>
internal sealed record RpcContext(
    ServerContext Server, LeaderGate Gate, BlockingQuery Queries, CommandProposer Commands, DatacenterCaller Others)
{
    public static RpcContext Create(ServerContext server)
    {
        var gate = new LeaderGate(server);
        server.Raft.Node.LeaderChanged += gate.Changes.Raise;
        server.Raft.Fence.Raised += gate.Changes.Raise;
        server.Readiness.Changed += gate.Changes.Raise;
        server.Network.Servers.Changed += gate.Changes.Raise;
        var commands = new CommandProposer(
            server.Consensus, new UnchangedWrites(server, gate), server.Levels, new CommandEnvelopes(server), server.WriteOrder);
        var others = new DatacenterCaller(
            server.Network.Datacenters, server.Network.Pool, server.Config.Server.RpcHoldTimeout, IsLocalToken, server.Time,
            server.CreateLogger("agent.server.rpc"));
        return new RpcContext(server, gate, new BlockingQuery(server, gate), commands, others);

        bool IsLocalToken(string secret) => server.Acl.IsEnabled && secret.Length > 0
            && server.Store.Current.AclTokenBySecret(secret, watches: null).Value is { Local: true };
    }
}
