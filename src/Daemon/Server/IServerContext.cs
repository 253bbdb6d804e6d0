using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Load;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>The server state and dependencies that the RPC services need. Thread safe.</summary>
internal interface IServerContext
{
    StateStore Store { get; }

    IConsensus Consensus { get; }

    /// <summary>The configuration at startup. Reloads do not change it.</summary>
    AgentConfig Config { get; }

    TimeProvider Time { get; }

    /// <summary>Replaces <see cref="Time"/> wherever data is permanently deleted by age.</summary>
    RetentionClock Retention { get; }

    /// <summary>Resolves tokens to their permissions.</summary>
    ITokenResolver Tokens => OpenAccess.Instance;

    /// <summary>Null without ACLs, because no permission then depends on the state.</summary>
    WriteOrder? WriteOrder => null;

    NodeSpellings NodeSpellings { get; }

    KvStoreQuota KvQuota { get; }

    /// <summary>The sink for the services' metrics.</summary>
    IMetrics Metrics => NoMetrics.Instance;

    /// <summary>Null if the server does not retain its metrics.</summary>
    LoadMonitor? Load => null;

    string Datacenter { get; }

    /// <summary>Determines which datacenter owns ACL objects.</summary>
    PrimaryRouting Acl => PrimaryRouting.None;

    /// <summary>All datacenters that have servers, the local one first.</summary>
    IReadOnlyList<string> Datacenters => [Datacenter];

    /// <summary>Returns all datacenters that have servers, nearest first.</summary>
    ValueTask<IReadOnlyList<string>> DatacentersByDistanceAsync() => new(Datacenters);

    string NodeName { get; }

    /// <summary>True while this server is the leader and has established leadership. Reads and writes wait for this.</summary>
    bool ConsistentReadReady { get; }

    /// <summary>True once the server has started to leave. RPCs that need the leader are then rejected immediately.</summary>
    bool IsLeaving { get; }

    /// <inheritdoc cref="ServerReadiness.IsHandingOver"/>
    bool IsHandingOver => false;

    /// <inheritdoc cref="Admission.ServerFence.Reason"/>
    string? FenceReason => null;

    /// <summary>Returns the servers against which a write is checked before it is forwarded to a datacenter; null for none.</summary>
    OutdatedServers? FindOutdated(string datacenter) => null;

    /// <summary>Returns whether connections that match no intention are allowed.</summary>
    bool AllowsConnectionsByDefault(Authorizer caller) => Config.Connect.AllowsByDefault ?? caller.AllowsByDefault;

    /// <summary>Finds a server in the LAN pool by Raft ID. Returns null if the pool does not know it.</summary>
    ServerIdentity? FindServer(string raftId);
}

/// <param name="Node">The server's node name.</param>
/// <param name="RaftProtocol">The Raft protocol version that the server advertises.</param>
/// <param name="MaxStateLevel">The highest state level that the server advertises.</param>
/// <param name="IsReadReplica">Whether the server advertises itself as a read replica.</param>
internal sealed record ServerIdentity(string Node, string RaftProtocol, int MaxStateLevel = 0, bool IsReadReplica = false);
