using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Node;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Client;

/// <summary>Keeps a client's server list in sync with the LAN pool.</summary>
internal sealed class ServerFinder(ServerList servers, string datacenter, ILogger logger)
{
    /// <summary>Raised when a server of the local datacenter joins.</summary>
    public event Action? ServerUp;

    /// <summary>Handles a LAN member event. Does not block.</summary>
    public void OnMemberEvent(MemberEvent memberEvent)
    {
        if (!ServerTags.TryRead(memberEvent.Member, out ServerTags server))
        {
            // A server has restarted as a client.
            if (servers.Contains(memberEvent.Member.Name)) servers.Remove(memberEvent.Member.Name);
            return;
        }

        switch (memberEvent.Kind)
        {
            case MemberEventKind.Join or MemberEventKind.Update when server.Datacenter != datacenter:
                PoolLog.WrongDatacenter(logger, server.Name, server.Datacenter);
                break;
            case MemberEventKind.Join:
                PoolLog.ServerAdded(logger, server.ToString());
                servers.Add(server.RpcAddress, server.ReadReplica);
                ServerUp?.Invoke();
                break;
            case MemberEventKind.Update:
                PoolLog.ServerUpdated(logger, server.ToString());
                servers.Add(server.RpcAddress, server.ReadReplica);
                break;
            default:
                PoolLog.ServerRemoved(logger, server.ToString());
                servers.Remove(server.ShortName);
                break;
        }
    }
}
