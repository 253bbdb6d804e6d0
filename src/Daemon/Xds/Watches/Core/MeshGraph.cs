using System.Runtime.InteropServices;
using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Xds.Watches.Core;

/// <summary>An incremental dependency graph over the values of queries. Performs no I/O. Not thread safe.</summary>
/// <remarks>
/// A change to a source only marks its dependents. <see cref="Flush"/> then refreshes each observed node from the top down, so a node is
/// computed at most once per flush, only from current values, and only if it is still read and one of its inputs has changed.
/// </remarks>
internal sealed class MeshGraph(MeshAgent agent, IMeshGraphHost host)
{
    private readonly Dictionary<(MeshQuery Query, MeshReader Reader), MeshNode> _nodes = [];

    /// <summary>The observed nodes whose result the next flush publishes.</summary>
    private readonly HashSet<MeshNode> _due = [];

    /// <summary>The nodes that have lost a reader or an observer.</summary>
    private readonly Stack<MeshNode> _abandoned = new();
    private long _computations;

    public int Count => _nodes.Count;

    private MeshAgent Agent => agent;

    private IMeshGraphHost Host => host;

    /// <returns>The node to pass to <see cref="Unobserve"/>.</returns>
    public MeshNode Observe<T>(MeshQuery<T> query, MeshReader reader, IMeshObserver observer)
        where T : class
    {
        MeshNode node = Open(query, reader);
        (node.Observers ??= []).Add(observer);
        _due.Add(node);
        return node;
    }

    public void Unobserve(MeshNode node, IMeshObserver observer)
    {
        if (node.Observers is not { } observers || !observers.Remove(observer) || observers.Count > 0) return;
        node.Observers = null;
        _abandoned.Push(node);
    }

    /// <summary>Sets the result of a source, which also ends its first load.</summary>
    public void Set(MeshNode source, object? value, string? error)
    {
        if (source.IsReleased) return;
        bool wasLoading = source.IsLoading;
        source.IsLoading = false;
        bool hasChanged = Store(source, value, error);
        if (!hasChanged && !wasLoading) return;
        if (source.Observers is not null) _due.Add(source);
        foreach (MeshNode reader in source.Readers) Mark(reader, hasChanged ? Freshness.Outdated : Freshness.MaybeStale);
    }

    /// <summary>Refreshes and publishes the observed nodes, and releases the nodes that are no longer read.</summary>
    public void Flush()
    {
        foreach (MeshNode node in _due)
        {
            if (node.Observers is not { } observers) continue;
            Refresh(node);
            // A result that lacks data which is about to arrive would make a client drop resources and add them again.
            if (node is { IsLoading: true, Error: null }) continue;
            foreach (IMeshObserver observer in observers) observer.Publish(node.Value, node.Error);
        }

        _due.Clear();
        while (_abandoned.TryPop(out MeshNode? node)) ReleaseIfUnused(node);
    }

    /// <summary>Returns whether the query's value is the same for every token.</summary>
    private static bool IsPublic(MeshQuery query) =>
        query is RootsQuery or DatacentersQuery or LocalProxyQuery or ExposedChecksQuery or ProxyTokenQuery or DefaultTokenQuery;

    /// <returns>Whether the result has changed. If not, the node retains its old value, which readers may share.</returns>
    private static bool Store(MeshNode node, object? value, string? error)
    {
        if (error == node.Error && Equals(value, node.Value)) return false;
        (node.Value, node.Error) = (value, error);
        return true;
    }

    /// <summary>Returns the reader under which the value is stored.</summary>
    private MeshReader SelectOwner(MeshQuery query, MeshReader reader) => reader switch
    {
        _ when IsPublic(query) => MeshReader.Public,
        { IsServer: true } => SharedReads.IsCatalogOnly(query, agent.Datacenter)
            ? reader : throw new InvalidOperationException($"a shared value must not depend on {query}"),
        { Permissions: { } token } when SharedReads.Allows(token.Authorizer, query, agent.Datacenter) => MeshReader.Server,
        _ => reader,
    };

    private MeshNode Open<T>(MeshQuery<T> query, MeshReader reader)
        where T : class
    {
        MeshReader owner = SelectOwner(query, reader);
        if (_nodes.TryGetValue((query, owner), out MeshNode? node)) return node;
        node = new MeshNode(query, owner, query is DerivedQuery<T> derived ? derived.Compute : null);
        _nodes.Add((query, owner), node);
        if (node.Compute is null) node.Source = host.StartSource(node);
        return node;
    }

    private void Mark(MeshNode node, Freshness freshness)
    {
        Freshness before = node.Freshness;
        if (freshness > before) node.Freshness = freshness;
        if (before != Freshness.Current) return;
        if (node.Observers is not null) _due.Add(node);
        foreach (MeshNode reader in node.Readers) Mark(reader, Freshness.MaybeStale);
    }

    private void Refresh(MeshNode node)
    {
        if (node.Freshness == Freshness.Current) return;
        node.IsRefreshing = true;
        // Stop at the first changed input: the next computation may not read the later ones.
        for (int i = 0; i < node.Reads.Length && node.Freshness == Freshness.MaybeStale; i++) Refresh(node.Reads[i]);
        if (node.Freshness == Freshness.Outdated && Recompute(node))
        {
            foreach (MeshNode reader in node.Readers) reader.Freshness = Freshness.Outdated;
        }

        node.IsLoading = Array.Exists(node.Reads, static read => read.IsLoading);
        node.Freshness = Freshness.Current;
        node.IsRefreshing = false;
    }

    /// <returns>Whether the result has changed.</returns>
    private bool Recompute(MeshNode node)
    {
        var computation = new Computation(this, node, ++_computations);
        try
        {
            return Store(node, node.Compute!(computation), error: null);
        }
        catch (ResourceException ex)
        {
            return Store(node, value: null, ex.Message);
        }
        catch (Exception ex)
        {
            host.ReportBug(node.Query, ex);
            return Store(node, value: null, $"internal error: {ex.Message}");
        }
        finally
        {
            Link(node, computation.Reads);
        }
    }

    private void Link(MeshNode node, ReadOnlySpan<MeshNode> reads)
    {
        if (reads.SequenceEqual(node.Reads)) return;
        foreach (MeshNode read in node.Reads)
        {
            read.Readers.Remove(node);
            _abandoned.Push(read);
        }

        node.Reads = reads.ToArray();
        foreach (MeshNode read in reads) read.Readers.Add(node);
    }

    private void ReleaseIfUnused(MeshNode node)
    {
        if (node.IsReleased || node.Readers.Count > 0 || node.Observers is not null) return;
        node.IsReleased = true;
        _nodes.Remove((node.Query, node.Reader));
        node.Source?.Dispose();
        Link(node, []);
    }

    /// <summary>The snapshot for one computation of a node. Records what the computation reads.</summary>
    internal sealed class Computation(MeshGraph graph, MeshNode node, long number) : IMeshSnapshot
    {
        private readonly List<MeshNode> _reads = new(node.Reads.Length);

        public MeshAgent Agent => graph.Agent;

        public string Token => node.Reader.Token;

        public ReadOnlySpan<MeshNode> Reads => CollectionsMarshal.AsSpan(_reads);

        public T? Get<T>(MeshQuery<T> query)
            where T : class => Read(query, node.Reader).Value as T;

        public T? Get<T>(MeshQuery<T> query, string token)
            where T : class => Read(query, new MeshReader(token)).Value as T;

        public bool IsRejected<T>(MeshQuery<T> query)
            where T : class => Read(query, node.Reader).Value == MeshNode.Rejected;

        public void Warn(string message) => graph.Host.Warn(message);

        private MeshNode Read<T>(MeshQuery<T> query, MeshReader reader)
            where T : class
        {
            MeshNode read = graph.Open(query, reader);
            if (read.IsRefreshing) throw new InvalidOperationException($"{query} depends on itself");
            if (read.LastComputation != number) _reads.Add(read);
            read.LastComputation = number;
            graph.Refresh(read);
            return read.Error is { } error ? throw new ResourceException(error) : read;
        }
    }
}
