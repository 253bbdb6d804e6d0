using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Import;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// The ID of the cluster that this server's Raft log belongs to. It is stored beside the log, so that a server can announce it
/// before contacting any peer. Restoring a snapshot does not change it; only <c>operator raft recover</c> does. Thread safe.
/// </summary>
/// <param name="file">Null to keep the ID in memory.</param>
/// <param name="knownClustersFile">The file for <see cref="Known"/>; null to keep that list in memory.</param>
internal sealed class ClusterIdentity(string? file, ILogger logger, string? knownClustersFile = null)
{
    private readonly Lock _gate = new();
    private readonly WorkQueue _writes = new("cluster-id");
    private volatile string _id = Read(file);

    /// <summary>Empty on a client, on a server without a log, and while the cluster has no ID.</summary>
    public string Id => _id;

    public KnownClusters Known { get; } = new(knownClustersFile, logger);

    /// <summary>Whether the cluster was recovered without this server.</summary>
    public bool IsAbandoned => Known.IsSuperseded(_id);

    /// <summary>Raised when the ID becomes known or is replaced.</summary>
    public event Action? Changed;

    public static ClusterIdentity Create(AgentConfig config, ILogger logger)
    {
        bool hasLog = config.Server.Enabled && !config.Node.DevMode && config.Node.DataDir.Length > 0;
        string? file = hasLog ? Path.Combine(DataLayout.RaftDirectory(config.Node.DataDir), "cluster-id") : null;
        return new ClusterIdentity(file, logger, PoolOptions.FilePath(config, "known-clusters"));
    }

    /// <summary>Creates the ID for a recovery. It supersedes every ID of this cluster that this server has seen.</summary>
    public string CreateSuccessorId() => ClusterId.CreateSuccessor(Known.FindNewest(_id));

    /// <summary>Adopts the ID found in the log, unless one is set. A failed write is only logged: the log still has the ID.</summary>
    public void Learn(string id)
    {
        lock (_gate)
        {
            if (_id.Length > 0) return;
            if (Write(id) is { } error) PoolLog.ClusterIdNotPersisted(logger, file!, error);
            _id = id;
        }

        Changed?.Invoke();
    }

    /// <summary>Switches to the ID of the recovered cluster.</summary>
    /// <returns>Null on success; otherwise the error, and the ID is unchanged.</returns>
    public string? Replace(string id)
    {
        lock (_gate)
        {
            if (_id == id) return null;
            if (Write(id) is { } error) return $"failed to write {file}: {error}";
            _id = id;
        }

        Changed?.Invoke();
        return null;
    }

    /// <summary>Runs <see cref="Learn"/> off the thread pool.</summary>
    public Task LearnAsync(string id) => _id.Length > 0 ? Task.CompletedTask : _writes.RunAsync(() => Learn(id));

    /// <summary>Runs <see cref="Replace"/> off the thread pool.</summary>
    public Task<string?> ReplaceAsync(string id) => _writes.RunAsync(() => Replace(id));

    /// <summary>Discards the stored ID because the log is empty.</summary>
    public void Forget()
    {
        lock (_gate)
        {
            if (_id.Length == 0) return;
            if (file is not null) File.Delete(file);
            _id = "";
        }
    }

    /// <summary>Reads the stored ID. A malformed ID is ignored, and learned from the log again.</summary>
    private static string Read(string? file)
    {
        if (file is null || !File.Exists(file)) return "";
        string text = File.ReadAllText(file).Trim();
        return ClusterId.IsValid(text) ? text : "";
    }

    private string? Write(string id)
    {
        if (file is null) return null;
        try
        {
            AtomicFile.Write(file, Encoding.ASCII.GetBytes(id), durable: true);
            return null;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return GoErrors.Reason(ex, file);
        }
    }
}
