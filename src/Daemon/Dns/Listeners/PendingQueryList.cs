namespace Consul.Fast.Daemon.Dns.Listeners;

/// <summary>
/// A bounded list of queries that are waiting for other servers. When it is full, adding a query cancels the oldest, whose client has most
/// likely timed out or retried. Thread safe.
/// </summary>
internal sealed class PendingQueryList(int max)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<PendingQuery> _searches = new();

    public int Count
    {
        get
        {
            lock (_gate) return _searches.Count;
        }
    }

    /// <summary>Adds a pending query. Pass the result to <see cref="Leave"/>.</summary>
    public LinkedListNode<PendingQuery> Enter(PendingQuery pending)
    {
        LinkedListNode<PendingQuery> node;
        PendingQuery? oldest = null;
        lock (_gate)
        {
            if (_searches.Count >= max)
            {
                oldest = _searches.First!.Value;
                _searches.RemoveFirst();
            }

            node = _searches.AddLast(pending);
        }

        oldest?.Stop.Cancel();
        return node;
    }

    public void Leave(LinkedListNode<PendingQuery> node)
    {
        lock (_gate)
        {
            if (node.List is not null) _searches.Remove(node);
        }
    }

    /// <summary>Cancels all pending queries.</summary>
    public void Clear()
    {
        PendingQuery[] searches;
        lock (_gate)
        {
            searches = [.. _searches];
            _searches.Clear();
        }

        foreach (PendingQuery pending in searches) pending.Stop.Cancel();
    }
}
