using System.Globalization;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Load;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>The dependencies that the agent supplies to its server.</summary>
/// <param name="Config">The configuration at startup. Reloaded settings reach their consumers through <c>Reload</c> methods.</param>
/// <param name="Wan">The WAN pool, or null if there is none.</param>
/// <param name="MasterToken">Returns the agent master token; empty if unset.</param>
/// <param name="ReplicationToken">Returns the token for replicating from the primary datacenter; empty if unset.</param>
/// <param name="AddRenewalMethods">Adds the handlers that renew client certificates.</param>
internal sealed record ServerDependencies(
    AgentConfig Config, LocalPool Lan, IGossipPool? Wan, Func<string> MasterToken, ClusterIdentity Cluster, TlsSource Tls,
    Func<string> ReplicationToken, TimerWheel Timers, TimeProvider Time, MetricsRegistry Metrics, ILoggerFactory Loggers, INetwork Network,
    Func<ILogStore, ILogStore>? WrapLog, Action<MethodTable> AddRenewalMethods, ReplyBudget Replies)
{
    /// <summary>Null if <c>auto_renew</c> is disabled.</summary>
    public Func<Issuance>? GetIssuance { get; init; }
}

/// <summary>The immutable context that a server's services and leader routines are built from. It is complete before any of them.</summary>
internal sealed class ServerContext(
    ServerDependencies agent, ServerRaft raft, ServerNetwork network, ServerReadiness readiness, PrimaryRouting acl, ITokenResolver tokens)
    : IServerContext
{
    public ServerDependencies Agent => agent;

    public ServerRaft Raft => raft;

    public ServerNetwork Network => network;

    public ServerReadiness Readiness => readiness;

    /// <summary>The <c>agent.server</c> logger.</summary>
    public ILogger Logger { get; } = agent.Loggers.CreateLogger("agent.server");

    public StateLevelGate Levels => raft.Levels;

    public StateStore Store { get; } = raft.Store;

    public IConsensus Consensus { get; } = raft.Node;

    public AgentConfig Config => agent.Config;

    public TimeProvider Time => agent.Time;

    public RetentionClock Retention { get; } = new(agent.Time, agent.Loggers.CreateLogger("agent.server"));

    public ITokenResolver Tokens => tokens;

    public IMetrics Metrics => agent.Metrics;

    public LoadMonitor Load => field ??= new(this, agent.Metrics, Logger);

    public string Datacenter => agent.Config.Node.Datacenter;

    public PrimaryRouting Acl => acl;

    public IReadOnlyList<string> Datacenters => KnownDatacenters.Get(Datacenter, agent.Wan);

    public string NodeName => agent.Config.Node.Name;

    public WriteOrder? WriteOrder { get; } = tokens.IsEnabled ? new WriteOrder(raft.Store) : null;

    public NodeSpellings NodeSpellings { get; } = new(raft.Store);

    public KvStoreQuota KvQuota { get; } = new(
        raft.Store, raft.Node, MemoryBudget.Process, agent.Time, agent.Metrics, agent.Loggers.CreateLogger("agent.server.kvs"))
    {
        ConfiguredLimit = agent.Config.Limits.KvMaxStoreSize,
    };

    /// <remarks>The leader loop clears its flag asynchronously, so the flag alone may be from an earlier term.</remarks>
    public bool ConsistentReadReady =>
        Readiness.IsEstablished && !Readiness.IsRestoring && Consensus.Status is var status && status.AppliedTerm == status.Term;

    public bool IsLeaving => Readiness.IsLeaving;

    public bool IsHandingOver => Readiness.IsHandingOver;

    public string? FenceReason => raft.Fence.Reason;

    public ILogger CreateLogger(string name) => agent.Loggers.CreateLogger(name);

    public ValueTask<IReadOnlyList<string>> DatacentersByDistanceAsync() => network.Datacenters.ByDistanceAsync();

    /// <remarks>Once the cluster has the level of every RPC, so does its leader, whichever other servers are in the pool.</remarks>
    public OutdatedServers? FindOutdated(string datacenter) =>
        datacenter == Datacenter && raft.Storage.Level >= OutdatedServers.HighestSentLevel ? null : network.Outdated;

    public ServerIdentity? FindServer(string raftId) => (network.Servers.ById(raftId) ?? FindDeparted(raftId)) is { } server
        ? new ServerIdentity(server.Name, server.RaftVersion.ToString(CultureInfo.InvariantCulture), server.Level, server.ReadReplica)
        : null;

    /// <summary>
    /// Finds a server among all LAN members, because a server that has left stays in the Raft configuration until the leader removes it.
    /// </summary>
    private ServerTags? FindDeparted(string raftId)
    {
        foreach (Member member in agent.Lan.Members.Servers)
        {
            if (ServerTags.TryRead(member, out ServerTags server) && server.Id == raftId) return server;
        }

        return null;
    }
}
