using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Admission;

/// <summary>
/// The IDs of the servers that this server has seen in its Raft configuration, persisted next to the log. Consul's servers announce no
/// cluster ID, so this is the only evidence that a returning server's Raft state came from this cluster. Thread safe.
/// </summary>
internal sealed class MemberHistory
{
    /// <summary>Maximum number of IDs. When it is exceeded, the oldest ID is dropped.</summary>
    private const int Capacity = 1024;

    private readonly Lock _gate = new();
    private readonly LineFile _file;
    private volatile string[] _ids;

    /// <param name="path">Null to keep the history in memory.</param>
    /// <param name="isLogEmpty">Whether the Raft log is empty. If so, an existing history file is stale and is cleared.</param>
    public MemberHistory(string? path, bool isLogEmpty, ILogger logger)
    {
        _file = new LineFile(path, (file, ex) => AdmissionLog.HistoryNotSaved(logger, file, GoErrors.Reason(ex, file)));
        _ids = _file.Read();
        if (!isLogEmpty || _ids.Length == 0) return;
        _ids = [];
        _file.Save([]);
    }

    /// <inheritdoc cref="LineFile.Flushed"/>
    public Task Flushed => _file.Flushed;

    public bool Contains(string id) => _ids.Contains(id);

    /// <summary>Adds the servers of a configuration. Does not wait for the disk.</summary>
    public void Record(ClusterConfiguration configuration)
    {
        lock (_gate)
        {
            if (configuration.Servers.All(server => Contains(server.Id))) return;
            _ids = [.. _ids.Union(configuration.Servers.Select(static server => server.Id)).TakeLast(Capacity)];
            _file.Save(_ids);
        }
    }
}
