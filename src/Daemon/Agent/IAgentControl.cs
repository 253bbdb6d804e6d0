using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent;

/// <summary>What the HTTP interface asks of the running agent as a whole. Thread safe. Faults come as texts, null is success.</summary>
internal interface IAgentControl
{
    IMembership Lan { get; }

    /// <summary>The pool of servers of all datacenters; null on a client agent.</summary>
    IMembership? Wan { get; }

    /// <summary>Reads the configuration again and applies what may change.</summary>
    Task<string?> ReloadAsync();

    /// <summary>Leaves the cluster; completes when that is done, before the agent shuts down.</summary>
    Task<string?> LeaveAsync();

    /// <summary>Joins the pool through the agent at an address, with or without port.</summary>
    Task<string?> JoinAsync(string address, bool wan, CancellationToken cancellation);

    /// <summary>Marks a failed member as left.</summary>
    /// <param name="prune">Remove it from the list of members as well.</param>
    /// <param name="wan">It is a member of the WAN pool, by its name there.</param>
    Task<string?> ForceLeaveAsync(string node, bool prune, bool wan);

    /// <summary>Where this agent is in the network, as its LAN pool has measured it.</summary>
    Task<CoordinatePoint?> PlaceAsync();

    /// <summary>The groups of figures that its parts add: <c>consul</c>, <c>raft</c>, <c>serf_lan</c>, <c>serf_wan</c>.</summary>
    Task<IReadOnlyList<StatGroup>> StatsAsync();
}
