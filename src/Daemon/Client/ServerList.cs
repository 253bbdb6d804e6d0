using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// The servers of the agent's datacenter, in order of preference. Read replicas are listed apart from the voters: stale reads start at the
/// selected replica, and other RPCs use a replica only if no voter is known. Thread safe; reads are lock-free.
/// </summary>
internal sealed class ServerList
{
    private readonly Lock _gate = new();
    private volatile RpcServerAddress[] _voters = [];
    private volatile RpcServerAddress[] _replicas = [];
    private volatile RpcServerAddress? _replica;
    private volatile RpcServerAddress[] _all = [];
    private volatile RpcServerAddress[] _forStaleReads = [];
    private RpcServerAddress? _leader;

    /// <summary>Raised when servers are added, removed or reordered, but not when a server is rotated after a failed RPC.</summary>
    public event Action? Changed;

    /// <summary>The number of known servers, including read replicas.</summary>
    public int Count => _voters.Length + _replicas.Length;

    /// <summary>The preferred server, or null if none is known.</summary>
    public RpcServerAddress? Head => _all is [var head, ..] ? head : null;

    /// <summary>The preferred server for stale reads and subscriptions, or null if none is known.</summary>
    public RpcServerAddress? StaleHead => _forStaleReads is [var head, ..] ? head : null;

    /// <summary>All voters, with the preferred server first; the read replicas if no voter is known.</summary>
    public IReadOnlyList<RpcServerAddress> All => _all;

    /// <summary>The selected read replica, if there is one, followed by <see cref="All"/>.</summary>
    public IReadOnlyList<RpcServerAddress> ForStaleReads => _forStaleReads;

    public IReadOnlyList<RpcServerAddress> Replicas => _replicas;

    /// <summary>The read replica that <see cref="ReplicaSelector"/> has selected, or null.</summary>
    public RpcServerAddress? Replica => _replica;

    /// <summary>The leader that <see cref="LeaderShortcut"/> found last, or null. It may have lost leadership since.</summary>
    public RpcServerAddress? Leader
    {
        get => Volatile.Read(ref _leader);
        set => Volatile.Write(ref _leader, value);
    }

    /// <summary>The server that the agent's subscriptions last connected to; null if none has, or it was replaced since.</summary>
    public RpcServerAddress? Subscribed { get; set; }

    /// <summary>A server on which an RPC has been overdue since <see cref="LagMonitor"/> last checked, or null.</summary>
    public RpcServerAddress? Overdue { get; set; }

    /// <summary>The servers that the last check of <see cref="LagMonitor"/> left for a current one.</summary>
    public IReadOnlyList<RpcServerAddress> Lagging { get; set; } = [];

    public BlockingReads BlockingReads { get; } = new();

    /// <summary>Returns whether new RPCs are sent to a server.</summary>
    public bool IsInUse(RpcServerAddress server) => Head == server || Leader == server || Replica == server;

    /// <summary>Clears <see cref="Leader"/> if it is this server.</summary>
    public void ForgetLeader(RpcServerAddress server)
    {
        if (Leader == server) Leader = null;
    }

    /// <summary>Appends a server, or replaces the entry with the same node name.</summary>
    public void Add(RpcServerAddress server, bool isReadReplica = false)
    {
        lock (_gate)
        {
            if (isReadReplica) Publish(Without(_voters, server.Node), With(_replicas, server), _replica);
            else Publish(With(_voters, server), Without(_replicas, server.Node), _replica);
        }

        Changed?.Invoke();
    }

    /// <summary>Removes a server that left or failed.</summary>
    public bool Contains(string node)
    {
        lock (_gate) return _voters.Any(server => server.Node == node) || _replicas.Any(server => server.Node == node);
    }

    public void Remove(string node)
    {
        lock (_gate) Publish(Without(_voters, node), Without(_replicas, node), _replica);
        Changed?.Invoke();
    }

    /// <summary>Applies a new order, unless its first server has been removed. Servers missing from the new order go last.</summary>
    public void Reorder(IReadOnlyList<RpcServerAddress> order)
    {
        lock (_gate)
        {
            if (order.Count == 0 || !_voters.Contains(order[0])) return;
            Publish([.. order.Intersect(_voters), .. _voters.Except(order)], _replicas, _replica);
        }

        Changed?.Invoke();
    }

    /// <summary>Directs stale reads to a read replica, or to the voters if it is null or has been removed.</summary>
    public void SelectReplica(RpcServerAddress? replica)
    {
        lock (_gate)
        {
            if (replica == _replica) return;
            Publish(_voters, _replicas, replica);
        }

        Changed?.Invoke();
    }

    /// <summary>Moves an unresponsive voter to the end of the list, or deselects a replica. Subscriptions then leave it too.</summary>
    public void Demote(RpcServerAddress server)
    {
        ForgetLeader(server);
        lock (_gate)
        {
            if (_voters.Contains(server)) Publish([.. Without(_voters, server.Node), server], _replicas, _replica);
            else if (server == _replica) Publish(_voters, _replicas, null);
        }

        Changed?.Invoke();
    }

    /// <summary>Moves a voter to the end of the list after a failed RPC, unless a concurrent RPC has already done so.</summary>
    public void NotifyFailed(RpcServerAddress server)
    {
        lock (_gate)
        {
            if (_voters.Length > 1 && _voters[0] == server) Publish([.. _voters[1..], server], _replicas, _replica);
        }
    }

    private static RpcServerAddress[] With(RpcServerAddress[] servers, RpcServerAddress added) =>
        Array.FindIndex(servers, server => server.Node == added.Node) is >= 0 and int known
            ? [.. servers[..known], added, .. servers[(known + 1)..]] : [.. servers, added];

    private static RpcServerAddress[] Without(RpcServerAddress[] servers, string node) =>
        Array.FindAll(servers, server => server.Node != node);

    private void Publish(RpcServerAddress[] voters, RpcServerAddress[] replicas, RpcServerAddress? replica)
    {
        RpcServerAddress? selected = Array.Find(replicas, each => each == replica);
        RpcServerAddress[] all = voters.Length > 0 ? voters : [.. replicas.OrderBy(each => each != selected)];
        _forStaleReads = selected is null || voters.Length == 0 ? all : [selected, .. voters];
        _all = all;
        _voters = voters;
        _replicas = replicas;
        _replica = selected;
    }
}
