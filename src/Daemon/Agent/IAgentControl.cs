using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent;

/// <summary>Agent-wide operations used by the HTTP API. Thread safe. Methods return an error message, or null on success.</summary>
internal interface IAgentControl
{
    IMembership Lan { get; }

    /// <summary>The WAN gossip pool; null on a client agent.</summary>
    IMembership? Wan { get; }

    OpenGrpcPorts GrpcPorts { get; }

    /// <summary>Reloads the configuration and applies the reloadable settings.</summary>
    Task<string?> ReloadAsync();

    /// <summary>Leaves the cluster. Completes once the agent has left, before it shuts down.</summary>
    Task<string?> LeaveAsync();

    /// <summary>Joins the gossip pool through the agent at an address. The port is optional.</summary>
    Task<string?> JoinAsync(string address, bool wan, CancellationToken cancellation);

    /// <summary>Marks a failed member as left.</summary>
    /// <param name="prune">Whether to also remove the member from the member list.</param>
    /// <param name="wan">Whether the node is a WAN pool member, identified by its WAN name.</param>
    Task<string?> ForceLeaveAsync(string node, bool prune, bool wan);

    /// <summary>Returns this agent's network coordinate in the LAN pool.</summary>
    Task<CoordinatePoint?> GetCoordinateAsync();

    /// <summary>Returns the stat groups of the agent's components: <c>consul</c>, <c>raft</c>, <c>serf_lan</c>, <c>serf_wan</c>.</summary>
    Task<IReadOnlyList<StatGroup>> StatsAsync();
}
