namespace Consul.Fast.Daemon.Dns.Listeners;

/// <summary>
/// A bounded list of queries that are waiting for other servers. When it is full, adding a query cancels the oldest, whose client has most
/// likely timed out or retried. Thread safe.
/// </summary>
internal sealed class WaitingQuestions(int max)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<Search> _searches = new();

    public int Count
    {
        get
        {
            lock (_gate) return _searches.Count;
        }
    }

    /// <summary>Adds a pending query. Pass the result to <see cref="Leave"/>.</summary>
    public LinkedListNode<Search> Enter(Search search)
    {
        LinkedListNode<Search> place;
        Search? oldest = null;
        lock (_gate)
        {
            if (_searches.Count >= max)
            {
                oldest = _searches.First!.Value;
                _searches.RemoveFirst();
            }

            place = _searches.AddLast(search);
        }

        oldest?.Stop.Cancel();
        return place;
    }

    public void Leave(LinkedListNode<Search> place)
    {
        lock (_gate)
        {
            if (place.List is not null) _searches.Remove(place);
        }
    }

    /// <summary>Cancels all pending queries.</summary>
    public void Clear()
    {
        Search[] searches;
        lock (_gate)
        {
            searches = [.. _searches];
            _searches.Clear();
        }

        foreach (Search search in searches) search.Stop.Cancel();
    }
}
