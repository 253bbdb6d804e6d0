using System.Collections.Concurrent;
using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Cache;

/// <summary>
/// A registry of shared queries. It never returns a query that was authorized under other permissions than the caller's. A subclass sets
/// the bound and the idle time. Thread safe; lookups take no lock.
/// </summary>
internal abstract class SharedQueries<TKey, TQuery>
    where TKey : notnull
    where TQuery : SharedQuery<TKey>
{
    private readonly ConcurrentDictionary<TKey, TQuery> _queries = new();
    private volatile int _count;
    private volatile bool _isShutDown;

    public int Count => _count;

    public bool IsShutDown => _isShutDown;

    /// <summary>Orders the registrations and removals.</summary>
    public Lock Gate { get; } = new();

    protected IEnumerable<TQuery> Queries => _queries.Select(static pair => pair.Value);

    /// <summary>Stops all upstreams, including those of queries that are added later.</summary>
    public void Shutdown()
    {
        lock (Gate) _isShutDown = true;
        foreach (TQuery query in Queries) query.Shutdown();
    }

    /// <summary>Returns the query for a key, or null. Ends the query if the token's permissions have changed since it was added.</summary>
    /// <param name="caller">The result of <see cref="DeliveryAuthorizer.ResolveAsync"/>.</param>
    protected TQuery? Find(in TKey key, ResolvedToken? caller)
    {
        if (!_queries.TryGetValue(key, out TQuery? query)) return null;
        if (!query.MayDeliverTo(caller)) query.End();
        if (!query.IsEnded) return query;
        // Another thread may have ended the query, and not removed it yet.
        Remove(query);
        return null;
    }

    /// <summary>Registers a query under the caller's permissions. Requires <see cref="Gate"/> since <see cref="Find"/> missed.</summary>
    protected TQuery Add(TQuery query, ResolvedToken? caller)
    {
        query.OnRegistered(caller, () => Remove(query));
        _queries[query.Key] = query;
        _count++;
        if (_isShutDown) query.Shutdown();
        return query;
    }

    /// <summary>Called under <see cref="Gate"/>, once for each query that has ended.</summary>
    protected virtual void OnRemoved(TQuery query)
    {
    }

    private void Remove(TQuery query)
    {
        lock (Gate)
        {
            if (!_queries.TryRemove(KeyValuePair.Create(query.Key, query))) return;
            _count--;
            OnRemoved(query);
        }
    }
}
