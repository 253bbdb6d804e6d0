using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Storage.Import;

namespace Consul.Fast.Daemon.Config;

/// <summary>Derives the Raft options from the agent configuration.</summary>
internal static class RaftSettings
{
    public static RaftOptions From(AgentConfig config) => new()
    {
        ServerId = config.Node.Id,
        ServerAddress = config.Addresses.RpcAdvertise.ToString(),
        IsReadReplica = config.Server.ReadReplica,
        Timings = config.Node.DevMode ? RaftTimings.Development : RaftTimings.ForMultiplier(config.Raft.Multiplier),
        Snapshots = Snapshots(config),
        MaxPendingBytes = MemoryBudget.Process.PendingWriteBytes,
        MaxCachedBytes = MemoryBudget.Process.RaftLogCacheBytes,
        PeersDirectory = config.Node.DevMode || config.Node.DataDir.Length == 0 ? null : DataLayout.RaftDirectory(config.Node.DataDir),
    };

    public static SnapshotPolicy Snapshots(AgentConfig config) =>
        new(config.Raft.SnapshotInterval, (ulong)config.Raft.SnapshotThreshold, (ulong)config.Raft.TrailingLogs);

    /// <summary>Returns the initial configuration of a server that bootstraps alone, or null if the server waits for others.</summary>
    public static ClusterConfiguration? Bootstrap(AgentConfig config) => config.Server.Bootstrap || config.Node.DevMode
        ? new ClusterConfiguration([new RaftServer(Suffrage.Voter, config.Node.Id, config.Addresses.RpcAdvertise.ToString())])
        : null;
}
