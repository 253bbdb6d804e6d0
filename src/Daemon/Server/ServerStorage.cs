using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Compatibility;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Import;
using Consul.Fast.Storage.Log;
using Consul.Fast.Storage.Snapshots;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>A server's Raft log and snapshot stores: under the data directory, or in memory in dev mode.</summary>
internal sealed class ServerStorage : IDisposable
{
    private readonly DataDirectoryLock? _lock;
    private readonly string? _directory;
    private volatile int _level;

    /// <param name="directory">The Raft directory; null in dev mode.</param>
    private ServerStorage(ILogStore log, ISnapshotStore snapshots, string? directory, DataDirectoryLock? directoryLock)
    {
        _directory = directory;
        Log = log;
        Snapshots = snapshots;
        _lock = directoryLock;
        if (directory is not null) _level = FormatVersion.ReadLevel(directory);
    }

    public ILogStore Log { get; }

    public ISnapshotStore Snapshots { get; }

    /// <summary>Whether there is no Raft state at all.</summary>
    public bool IsEmpty => Log.LastIndex == 0 && Log.HardState.Term == 0 && Snapshots.List().Count == 0;

    /// <summary>Whether there is a log entry or a snapshot, even a damaged one. A server that has only voted has no data.</summary>
    public bool HasData => Log.LastIndex > 0 || Snapshots.List().Count > 0 || Snapshots.FindDamage().Count > 0;

    /// <summary>Whether Consul's data was there at the start, but no state of this server. Such a server never bootstraps.</summary>
    public bool AwaitsImport { get; private init; }

    /// <summary>Whether this server has started on Consul's data directory, now or earlier.</summary>
    public bool IsImported { get; private init; }

    /// <summary>The name of the Raft directory in the data directory, for messages.</summary>
    public string DirectoryName => Path.GetFileName(_directory) ?? "raft";

    /// <summary>Where snapshots are unpacked. It is on the data volume, so that a snapshot can be as large as the data.</summary>
    public string TemporaryDirectory => _directory ?? Path.GetTempPath();

    /// <summary>The highest state level that this server has applied. It is known before the log is replayed.</summary>
    public int Level => _level;

    /// <summary>Raised by the apply loop when <see cref="Level"/> has risen. Handlers must not block.</summary>
    public event Action? LevelRaised;

    /// <summary>Returns the path of a file in the Raft directory, or null in dev mode.</summary>
    public static string? FilePath(AgentConfig config, string name) => IsOnDisk(config) ? Path.Combine(RaftDirectory(config), name) : null;

    /// <summary>
    /// Returns whether the Raft directory has lost its content since it was opened. Writes to the open log still succeed then.
    /// </summary>
    public static bool IsMissing(AgentConfig config) => FilePath(config, FormatVersion.FileName) is { } path && !File.Exists(path);

    /// <summary>Rejects a Consul server's data directory that cannot be imported, before anything is written to it.</summary>
    /// <exception cref="ConfigException">The message has the cause, and explains how to migrate the state.</exception>
    public static void CheckOwner(AgentConfig config)
    {
        if (!IsOnDisk(config) || ImportCheck.Run(config.Node.DataDir, config.Server.Restore.Length > 0) is not { } servers) return;
        if (ImportCheck.CheckVoters(servers, ImportCheck.FindNodeId(config.Node.DataDir, config.Node.Id)) is not { } obstacle) return;
        throw new ConfigException($"data_dir \"{config.Node.DataDir}\" belongs to a Consul server, whose Raft data {obstacle}");
    }

    /// <exception cref="IOException">
    /// The directory is corrupt, in use, unwritable, or from a newer version. The message gives the cause.
    /// </exception>
    public static ServerStorage Open(AgentConfig config, TimeProvider time, ILoggerFactory loggers, Func<ILogStore, ILogStore>? wrapLog)
    {
        if (!IsOnDisk(config)) return new ServerStorage(new MemoryRaftLog(), new MemorySnapshotStore(time), null, null);
        string directory = RaftDirectory(config);
        PlatformFiles.CreateDirectory(directory);
        DataDirectoryLock held = DataDirectoryLock.Acquire(config.Node.DataDir);
        try
        {
            FormatVersion.Check(directory);
            SnapshotArchive.DeleteLeftovers(directory);
            FasterRaftLog log = FasterRaftLog.Open(directory, loggers.CreateLogger("agent.server.raft.log"));
            var snapshots = new FileSnapshotStore(directory, time, loggers.CreateLogger("agent.server.snapshot"));
            return new ServerStorage(wrapLog?.Invoke(log) ?? log, snapshots, directory, held)
            {
                AwaitsImport = DataLayout.GetStage(config.Node.DataDir) is ImportStage.Pending or ImportStage.Following,
                IsImported = directory == DataLayout.ImportedDirectory(config.Node.DataDir),
            };
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>Records that the state reaches a level. Called by the apply loop.</summary>
    /// <exception cref="IOException">The level cannot be stored.</exception>
    public void RaiseLevel(int level)
    {
        if (level <= _level) return;
        if (_directory is not null) FormatVersion.WriteLevel(_directory, level);
        _level = level;
        LevelRaised?.Invoke();
    }

    public void Dispose()
    {
        Log.Dispose();
        _lock?.Dispose();
    }

    public static bool IsOnDisk(AgentConfig config) => !config.Node.DevMode && config.Node.DataDir.Length > 0;

    private static string RaftDirectory(AgentConfig config) => DataLayout.RaftDirectory(config.Node.DataDir);
}
