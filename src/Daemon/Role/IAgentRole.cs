using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Overload;
using Consul.Fast.Daemon.Telemetry;

namespace Consul.Fast.Daemon.Role;

/// <summary>The part of an agent that differs between a server and a client. The methods are listed in the order of their use.</summary>
internal interface IAgentRole : IAsyncDisposable
{
    /// <summary>The RPC services for requests that this agent originates.</summary>
    RpcServices Services { get; }

    /// <summary>Resolves ACL tokens for this agent's own endpoints.</summary>
    ITokenResolver Tokens { get; }

    /// <summary>Queues expensive HTTP requests, and on a server also expensive RPCs.</summary>
    OverloadGuard Overload { get; }

    /// <summary>Serves the public gRPC ports.</summary>
    GrpcHost Grpc { get; }

    /// <summary>Subscribes to the events of the pools, which have not started yet.</summary>
    void Subscribe(GossipPools pools);

    /// <summary>Opens a server's RPC port.</summary>
    /// <returns>The arguments for <see cref="GossipPools.StartAsync(int, string, IReadOnlyList{KeyValuePair{string, string}})"/>.</returns>
    /// <exception cref="ConfigException">The snapshot of <c>-restore</c> is unreadable or cannot be restored.</exception>
    /// <exception cref="IOException">The address cannot be bound.</exception>
    Task<(int RpcPort, string RestoreChecksum)> ListenAsync(CancellationToken cancellation);

    /// <summary>Starts participating in the cluster, once the gossip pools have started.</summary>
    /// <param name="firstJoin">See <see cref="ClusterJoin.FirstLanAttempt"/>.</param>
    Task StartAsync(Task firstJoin);

    /// <summary>Returns the state version if this agent may currently serve reads from its own state; otherwise 0.</summary>
    /// <param name="allowStale">Whether a stale read is acceptable.</param>
    ulong VersionToRead(bool allowStale);

    IEnumerable<StatGroup> GetStats();

    /// <summary>Applies the reloadable settings.</summary>
    void Reload(AgentConfig config);

    /// <summary>Leaves the cluster, including the gossip pools.</summary>
    Task LeaveAsync(GossipPools pools);
}
