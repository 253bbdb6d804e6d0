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

    public void Enter(PendingQuery pending)
    {
        PendingQuery? oldest = null;
        lock (_gate)
        {
            if (_searches.Count >= max)
            {
                oldest = _searches.First!.Value;
                _searches.RemoveFirst();
            }

            _searches.AddLast(pending.Node);
        }

        oldest?.Stop.Cancel();
    }

    /// <summary>Removes a query. Returns false if the list has removed it, and may still be canceling it.</summary>
    public bool Leave(PendingQuery pending)
    {
        lock (_gate)
        {
            if (pending.Node.List is null) return false;
            _searches.Remove(pending.Node);
            return true;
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
