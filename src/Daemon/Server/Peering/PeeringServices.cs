using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Leader;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>Registers the RPCs that manage and report peerings.</summary>
internal static class PeeringServices
{
    /// <returns>The leader routine that reports the peerings' health. It must also run if peering is disabled.</returns>
    public static ILeaderRoutine AddTo(MethodTable table, RpcContext rpc, IPeeringStreams streams)
    {
        new PeeringWriteService(rpc.Server, rpc.Commands, streams).AddTo(table);
        new PeeringReadService(rpc.Queries, streams).AddTo(table);
        var monitor = new PeeringMonitor(rpc.Server, rpc.Gate, streams, rpc.Server.Logger);
        monitor.AddTo(table);
        return monitor;
    }
}
