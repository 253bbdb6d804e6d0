using Consul.Fast.Daemon.Files;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// The newest ID that this agent has seen of each cluster, in any datacenter. Servers with an older ID were abandoned by
/// <c>operator raft recover</c>. The list is persisted, so that the agent avoids them after a restart even while the recovered
/// cluster is unreachable. Thread safe.
/// </summary>
internal sealed class KnownClusters
{
    /// <summary>Beyond this many clusters, the one whose ID changed longest ago is dropped.</summary>
    private const int Capacity = 256;

    private readonly Lock _gate = new();
    private readonly LineFile _file;
    private volatile string[] _newest;

    /// <param name="path">Null to keep the list in memory.</param>
    public KnownClusters(string? path, ILogger logger)
    {
        _file = new LineFile(path, (file, ex) => PoolLog.KnownClustersNotSaved(logger, file, GoErrors.Reason(ex, file)));
        _newest = [.. _file.Read().Where(ClusterId.IsValid)];
    }

    /// <summary>Raised after the list has changed, on the thread that observed the ID.</summary>
    public event Action? Changed;

    /// <summary>The known IDs. Returns the same instance until the list changes.</summary>
    public IReadOnlyList<string> Ids => _newest;

    /// <inheritdoc cref="LineFile.Flushed"/>
    public Task Flushed => _file.Flushed;

    /// <summary>Returns the newest known ID of the cluster that had the given ID.</summary>
    public string FindNewest(string id) => Array.Find(_newest, known => ClusterId.Supersedes(known, id)) ?? id;

    public bool IsSuperseded(string id) => FindNewest(id) != id;

    /// <summary>Records an ID that a server has announced. Does not wait for the disk.</summary>
    public void Observe(string id)
    {
        if (!ClusterId.IsValid(id)) return;
        lock (_gate)
        {
            string? known = Array.Find(_newest, each => ClusterId.HaveSameLineage(each, id));
            if (known is not null && !ClusterId.Supersedes(id, known)) return;
            _newest = [.. _newest.Where(each => each != known).TakeLast(Capacity - 1), id];
            _file.Save(_newest);
        }

        Changed?.Invoke();
    }
}
