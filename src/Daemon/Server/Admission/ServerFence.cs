using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.Server.Admission;

/// <summary>
/// Stops a server from serving while clients could mistake it for a member of the real cluster. Its reads would be outdated, and
/// the writes it acknowledged would be lost. A fenced server rejects Raft traffic and all RPCs except those for diagnosis and
/// recovery. Thread safe.
/// </summary>
internal sealed class ServerFence
{
    private readonly Lock _gate = new();
    private readonly ClusterIdentity _cluster;
    private readonly string _node;
    private readonly string _raftDirectory;
    private string? _establishedServer;
    private string? _absence;
    private volatile string? _importWait;
    private volatile string? _reason;

    /// <param name="raftDirectory">See <see cref="ServerStorage.DirectoryName"/>.</param>
    public ServerFence(ClusterIdentity cluster, string node, string raftDirectory = "raft")
    {
        (_cluster, _node, _raftDirectory) = (cluster, node, raftDirectory);
        cluster.Changed += Refresh;
        cluster.Known.Changed += Refresh;
        Refresh();
    }

    /// <summary>Raised when the server becomes fenced.</summary>
    public event Action? Raised;

    /// <summary>
    /// The error for rejected RPCs; null while the server is not fenced. It starts with <see cref="RpcErrors.NoLeader"/>, so that
    /// agents of any version retry on another server.
    /// </summary>
    public string? Reason => _reason;

    /// <summary>Whether <see cref="SetImportWait"/> has fenced this server, whose Raft node has therefore not started.</summary>
    public bool IsWaitingForImport => _importWait is not null;

    /// <summary>Fences this server because it bootstrapped alone beside an established cluster.</summary>
    /// <param name="server">A server of that cluster; null once none is alive.</param>
    public void YieldTo(string? server)
    {
        lock (_gate) _establishedServer = server;
        Refresh();
    }

    /// <summary>Fences this server after a long downtime; see <see cref="AbsenceGuard"/>.</summary>
    /// <param name="cause">Continues a sentence that starts with the server's name; null once the server may serve.</param>
    public void SetAbsence(string? cause)
    {
        lock (_gate) _absence = cause;
        Refresh();
    }

    /// <summary>Fences this server until Consul's data is imported; see <see cref="Import.ClusterImport"/>.</summary>
    /// <param name="cause">Continues a sentence that starts with the server's name; null once the server may serve.</param>
    public void SetImportWait(string? cause)
    {
        lock (_gate) _importWait = cause;
        Refresh();
    }

    private void Refresh()
    {
        bool isRaised;
        lock (_gate)
        {
            string? reason = FindCause() is { } cause ? $"{RpcErrors.NoLeader}: server {_node} {cause}" : null;
            isRaised = _reason is null && reason is not null;
            _reason = reason;
        }

        if (isRaised) Raised?.Invoke();
    }

    private string? FindCause()
    {
        if (_cluster.IsAbandoned)
        {
            return "was abandoned by \"operator raft recover\" and rejects requests; "
                + $"stop it, move the {_raftDirectory} directory out of its data directory, "
                + "and start it again to rejoin the recovered cluster";
        }

        return _establishedServer is null ? _importWait ?? _absence
            : $"bootstrapped its own cluster, but its gossip pool has an established cluster with server {_establishedServer}, so it "
                + "rejects requests; stop it, remove bootstrap and bootstrap_expect = 1 from its configuration, "
                + "and move the raft directory out of its data directory";
    }
}
