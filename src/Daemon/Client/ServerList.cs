namespace Consul.Fast.Daemon.Client;

/// <summary>The servers of the agent's datacenter, in order of preference. Thread safe; reads are lock-free.</summary>
internal sealed class ServerList
{
    private readonly Lock _gate = new();
    private volatile RpcServerAddress[] _servers = [];
    private RpcServerAddress? _leader;

    /// <summary>Raised when servers are added, removed or reordered, but not when a server is rotated after a failed RPC.</summary>
    public event Action? Changed;

    public int Count => _servers.Length;

    /// <summary>The preferred server, or null if none is known.</summary>
    public RpcServerAddress? Head => _servers is [var head, ..] ? head : null;

    /// <summary>All servers, with the preferred server first.</summary>
    public IReadOnlyList<RpcServerAddress> All => _servers;

    /// <summary>The leader that <see cref="LeaderShortcut"/> found last, or null. It may have lost leadership since.</summary>
    public RpcServerAddress? Leader
    {
        get => Volatile.Read(ref _leader);
        set => Volatile.Write(ref _leader, value);
    }

    /// <summary>Returns whether new RPCs are sent to a server.</summary>
    public bool IsInUse(RpcServerAddress server) => Head == server || Leader == server;

    /// <summary>Clears <see cref="Leader"/> if it is this server.</summary>
    public void ForgetLeader(RpcServerAddress server)
    {
        if (Leader == server) Leader = null;
    }

    /// <summary>Appends a server, or replaces the entry with the same node name.</summary>
    public void Add(RpcServerAddress server)
    {
        lock (_gate)
        {
            int known = Array.FindIndex(_servers, each => each.Node == server.Node);
            RpcServerAddress[] servers = [.. _servers];
            if (known >= 0) servers[known] = server;
            else servers = [.. servers, server];
            _servers = servers;
        }

        Changed?.Invoke();
    }

    /// <summary>Removes a server that left or failed.</summary>
    public void Remove(string node)
    {
        lock (_gate) _servers = [.. _servers.Where(server => server.Node != node)];
        Changed?.Invoke();
    }

    /// <summary>Applies a new order, unless its first server has been removed. Servers missing from the new order go last.</summary>
    public void Reorder(IReadOnlyList<RpcServerAddress> order)
    {
        lock (_gate)
        {
            if (order.Count == 0 || !_servers.Contains(order[0])) return;
            _servers = [.. order.Where(server => _servers.Contains(server)), .. _servers.Where(server => !order.Contains(server))];
        }

        Changed?.Invoke();
    }

    /// <summary>Moves an unresponsive server to the end of the list. Subscriptions then leave that server too.</summary>
    public void Demote(RpcServerAddress server)
    {
        ForgetLeader(server);
        lock (_gate)
        {
            if (_servers.Contains(server)) _servers = [.. _servers.Where(other => other != server), server];
        }

        Changed?.Invoke();
    }

    /// <summary>Moves a server to the end of the list after a failed RPC, unless a concurrent RPC has already done so.</summary>
    public void NotifyFailed(RpcServerAddress server)
    {
        lock (_gate)
        {
            if (_servers.Length > 1 && _servers[0] == server) _servers = [.. _servers[1..], server];
        }
    }
}
