using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Transport;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server.Admission;
using Consul.Fast.Daemon.Server.Restore;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>A server's Raft node with its stores, state machine and transport.</summary>
internal sealed record ServerRaft(
    ServerStorage Storage, StateStore Store, ServerFence Fence, RaftPeerPolicy Peers, RaftTransport Transport, RaftNode Node,
    StateLevelGate Levels, LevelRecorder LevelRecorder)
{
    /// <summary>Creates the Raft node without starting it.</summary>
    public static ServerRaft Create(ServerDependencies agent, ServerStorage storage, ServerNetwork network)
    {
        AgentConfig config = agent.Config;
        if (storage.IsEmpty || (storage.AwaitsImport && !storage.HasData)) ResetClusterId(agent.Cluster, config, storage);
        ILogger logger = agent.Loggers.CreateLogger("agent.server.raft");
        var node = new Deferred<RaftNode>();
        var recorder = new LevelRecorder(storage, () => node.Value, agent.Time, logger);
        var store = new StateStore(
            new WatchHub(agent.Timers), agent.Time, agent.Metrics, agent.Loggers.CreateLogger("agent.fsm"), config.Limits.KvChangeLogSize,
            new WriteResultMemory(MemoryBudget.Process.WriteIdBytes, MemoryBudget.Process.WriteResultBytes))
        {
            LevelApplying = recorder.Record,
            ReplayEnd = storage.Log.LastIndex,
        };
        var fence = new ServerFence(agent.Cluster, config.Node.Name, storage.DirectoryName);
        // Level 1 excludes Consul. A server that went back to it has forgotten its votes and the entries that it acknowledged since.
        int minPeerLevel = storage.IsImported ? 1 : 0;
        var peers = new RaftPeerPolicy(
            agent.Cluster, fence, () => Math.Max(storage.Level, minPeerLevel), () => node.Value, network.Servers, network.Probe, agent.Time,
            isRestored: config.Server.Restore.Length > 0 || storage.AwaitsImport);
        var transport = new RaftTransport(new()
        {
            Log = storage.Log,
            Snapshots = storage.Snapshots,
            Dialer = network.Tcp,
            Datacenter = config.Node.Datacenter,
            GetAddress = network.Servers.GetAddress,
            Peers = peers,
            IsStartPostponed = () => fence.IsWaitingForImport,
            Timers = agent.Timers,
            Logger = logger,
            Metrics = agent.Metrics,
            MaxLoadedBytes = MemoryBudget.Process.RaftCatchUpBytes,
        });
        node.Set(new RaftNode(
            RaftSettings.From(config) with { Metrics = agent.Metrics }, storage.Log, storage.Snapshots, store, agent.Timers, agent.Time,
            logger, transport));
        var levels = new StateLevelGate(
            node.Value, store, network.Servers.ById, () => ListSecondaryMembers(agent), agent.Time,
            agent.Loggers.CreateLogger("agent.server"))
        {
            RaiseSeverity = config.Node.DevMode ? LogLevel.Debug : LogLevel.Warning,
            Disk = ServerStorage.IsOnDisk(config) ? new WriteProbe(storage.TemporaryDirectory, agent.Time) : null,
        };
        return new ServerRaft(storage, store, fence, peers, transport, node.Value, levels, recorder);
    }

    /// <summary>Returns whether Raft has any state, on disk or in memory.</summary>
    public bool HasState() => Node.Status is not { LastLogIndex: 0, LastSnapshotIndex: 0 };

    /// <summary>Lists the WAN members of the other datacenters, if this is the primary datacenter.</summary>
    private static IEnumerable<Member> ListSecondaryMembers(ServerDependencies agent)
    {
        string datacenter = agent.Config.Node.Datacenter;
        return agent.Wan is { } wan && agent.Config.Node.PrimaryDatacenter == datacenter
            ? wan.Members.Where(member => member.Tag("dc") != datacenter) : [];
    }

    /// <summary>
    /// Resets the cluster ID for an empty log. A server that bootstraps alone and immediately creates a new ID now, so that no peer ever
    /// sees it without one.
    /// </summary>
    private static void ResetClusterId(ClusterIdentity cluster, AgentConfig config, ServerStorage storage)
    {
        cluster.Forget();
        if (storage.AwaitsImport) return;
        if (RaftSettings.Bootstrap(config) is not null && !DeferredBootstrap.IsNeeded(config, storage)) cluster.Learn(ClusterId.Create());
    }
}
