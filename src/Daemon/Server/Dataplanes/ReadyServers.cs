using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.Server.Dataplanes;

/// <summary>Finds the servers to which programs without an agent should connect. Thread safe.</summary>
internal sealed class ReadyServers(IServerContext server, ServerLookup servers)
{
    /// <summary>
    /// Returns the voters, and the read replicas that serve dataplanes, if they are alive in the LAN pool. Only the leader has autopilot's
    /// view of their health.
    /// </summary>
    public IEnumerable<ServerTags> Find() =>
        from peer in server.Consensus.Configuration.Configuration.Servers
        let known = servers.ById(peer.Id)
        where known is not null && (peer.Suffrage == Suffrage.Voter || known is { ReadReplica: true, ServesDataplanes: true })
        where !servers.HasFailed(known)
        select known;

    /// <summary>Returns this server's share of the xDS streams. Servers that dataplanes cannot use get no share.</summary>
    public StreamShare GetLocalShare() =>
        server.FenceReason is not null ? StreamShare.None
        : !server.Config.Server.BalancesXdsStreams ? StreamShare.All
        : StreamShare.Divide(server.Store.Current.CountProxies(), Find().Count(static ready => ready.ServesDataplanes));
}
