using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Storage.Log;
using Consul.Fast.Storage.Snapshots;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>Where a server keeps its Raft log and snapshots: below the data directory, or in memory in development mode.</summary>
internal sealed class ServerStorage : IDisposable
{
    private readonly DataDirectoryLock? _lock;

    private ServerStorage(ILogStore log, ISnapshotStore snapshots, string temporaryDirectory, DataDirectoryLock? directoryLock)
    {
        TemporaryDirectory = temporaryDirectory;
        Log = log;
        Snapshots = snapshots;
        _lock = directoryLock;
    }

    public ILogStore Log { get; }

    public ISnapshotStore Snapshots { get; }

    /// <summary>There is nothing of any cluster here.</summary>
    public bool IsEmpty => Log.LastIndex == 0 && Log.HardState.Term == 0 && Snapshots.List().Count == 0;

    /// <summary>Where archives are unpacked: beside the data, so that they may be as large as it.</summary>
    public string TemporaryDirectory { get; }

    /// <summary>The path of a file beside the log; null in development mode.</summary>
    public static string? FilePath(AgentConfig config, string name) => IsOnDisk(config) ? Path.Combine(RaftDirectory(config), name) : null;

    /// <summary>Refuses the data directory of a Consul server before anything is written to it.</summary>
    /// <exception cref="ConfigException">It is one; the message explains how to migrate its state.</exception>
    public static void CheckOwner(AgentConfig config)
    {
        if (!IsOnDisk(config) || ForeignData.Find(RaftDirectory(config)) is not { } found) return;
        throw new ConfigException(
            $"data_dir \"{config.Node.DataDir}\" belongs to a Consul server: {found} holds its Raft data, which cannot be read here. "
            + "Nothing was changed. If the cluster has other servers, move this directory aside and start with an empty data_dir: "
            + "the server receives the current state from the leader. Do not restore a snapshot then, because that would roll back "
            + "the whole cluster. Only if this is the cluster's only server, start Consul again, stop all writers, "
            + "run \"consul snapshot save backup.snap\", start this server with an empty data_dir, "
            + "and run \"consul-fast snapshot restore backup.snap\"");
    }

    /// <exception cref="IOException"> The directory is damaged, in use, unwritable, or from a newer version; the message has the
    /// cause. </exception>
    public static ServerStorage Open(AgentConfig config, TimeProvider time, ILoggerFactory loggers)
    {
        if (!IsOnDisk(config))
            return new ServerStorage(new MemoryRaftLog(), new MemorySnapshotStore(time), Path.GetTempPath(), null);
        string directory = RaftDirectory(config);
        Directory.CreateDirectory(directory);
        DataDirectoryLock held = DataDirectoryLock.Acquire(config.Node.DataDir);
        try
        {
            FasterRaftLog log = FasterRaftLog.Open(directory, loggers.CreateLogger("agent.server.raft.log"));
            var snapshots = new FileSnapshotStore(directory, time, loggers.CreateLogger("agent.server.snapshot"));
            return new ServerStorage(log, snapshots, directory, held);
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        Log.Dispose();
        _lock?.Dispose();
    }

    private static bool IsOnDisk(AgentConfig config) => !config.Node.DevMode && config.Node.DataDir.Length > 0;

    private static string RaftDirectory(AgentConfig config) => Path.Combine(config.Node.DataDir, "raft");
}
