namespace Consul.Fast.Daemon.Rpc;

/// <summary>Tracks the server on which each blocking query waits, so that the queries can leave a server together. Thread safe.</summary>
internal sealed class BlockingReads
{
    private readonly Lock _gate = new();
    private readonly Dictionary<RpcServerAddress, Group> _groups = [];

    /// <summary>Lists the servers on which queries wait.</summary>
    public RpcServerAddress[] ListServers()
    {
        lock (_gate) return [.. _groups.Keys];
    }

    /// <summary>Registers one attempt of a query, until the result is disposed.</summary>
    public Attempt Register(RpcServerAddress server, CancellationToken cancellation)
    {
        Group? group;
        lock (_gate)
        {
            if (!_groups.TryGetValue(server, out group)) _groups.Add(server, group = new Group(server, new CancellationTokenSource()));
            group.Count++;
        }

        return new Attempt(this, group, CancellationTokenSource.CreateLinkedTokenSource(cancellation, group.Moved.Token));
    }

    /// <summary>Cancels the attempts that wait on a server. Their callers retry on another server.</summary>
    public Task MoveAsync(RpcServerAddress server)
    {
        Group? group;
        lock (_gate) _groups.Remove(server, out group);
        return group?.Moved.CancelAsync() ?? Task.CompletedTask;
    }

    private void Release(Group group)
    {
        lock (_gate)
        {
            if (--group.Count == 0 && ReferenceEquals(_groups.GetValueOrDefault(group.Server), group)) _groups.Remove(group.Server);
        }
    }

    internal readonly struct Attempt(BlockingReads reads, Group group, CancellationTokenSource source) : IDisposable
    {
        /// <summary>Canceled by the caller, or when the query must move.</summary>
        public CancellationToken Token => source.Token;

        public bool WasMoved => group.Moved.IsCancellationRequested;

        /// <summary>Returns whether the attempt has no reply because it was moved, so that it must be resent.</summary>
        public bool WasCanceledByMove(RpcOutcome outcome) => outcome == RpcOutcome.Canceled && WasMoved;

        public void Dispose()
        {
            source.Dispose();
            reads.Release(group);
        }
    }

    /// <summary>The attempts that wait on one server.</summary>
    internal sealed record Group(RpcServerAddress Server, CancellationTokenSource Moved)
    {
        public int Count { get; set; }
    }
}
