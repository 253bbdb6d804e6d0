using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Xds.Watches.Core;
using Consul.Fast.Net;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Xds.Watches;

/// <summary>Keeps the values of queries up to date for all xDS streams of an agent. Thread safe.</summary>
/// <remarks>
/// The <see cref="MeshGraph"/> runs on a thread that exits when idle. A change starts a pass immediately, and the changes that arrive
/// during a pass share the next pass.
/// </remarks>
internal sealed class MeshWatcher : IMeshGraphHost, IDisposable
{
    private readonly Lock _gate = new();
    private readonly WorkQueue _thread = new("xds-watches");
    private readonly CancellationTokenSource _stop = new();
    private readonly MeshGraph _graph;
    private readonly ILogger _logger;
    private List<Action<MeshGraph>> _changes = [];

    public MeshWatcher(MeshAgent agent, IMeshSources sources, TimeProvider time, ILogger logger)
    {
        _graph = new MeshGraph(agent, this);
        _logger = logger;
        Agent = agent;
        Sources = sources;
        Time = time;
        Log = new WatchLog(logger, time);
        Stopping = _stop.Token;
    }

    public MeshAgent Agent { get; }

    internal IMeshSources Sources { get; }

    internal TimeProvider Time { get; }

    internal WatchLog Log { get; }

    internal CancellationToken Stopping { get; }

    /// <summary>Watches a query, as a token may read it.</summary>
    /// <param name="changed">Called on the watcher's thread after each change, possibly before this method returns. Must not block.</param>
    public MeshWatch<T> Watch<T>(MeshQuery<T> query, string token, Action changed)
        where T : class => Watch(query, new MeshReader(token), changed);

    /// <inheritdoc cref="Watch{T}(MeshQuery{T}, string, Action)"/>
    public MeshWatch<T> Watch<T>(MeshQuery<T> query, MeshReader reader, Action changed)
        where T : class
    {
        var watch = new MeshWatch<T>(this, changed);
        Post(graph => watch.Node = graph.Observe(query, reader, watch));
        return watch;
    }

    /// <summary>
    /// Watches a query with the token of a proxy's registration, as Consul does. The caller must authorize its client for the proxy.
    /// </summary>
    /// <param name="clientToken">Replaces the token of the registration if that token is deleted or loses its permission.</param>
    public MeshWatch<T> WatchProxy<T>(string proxyId, MeshQuery<T> query, Action changed, string clientToken = "")
        where T : class => Watch(new ProxyScope<T>(proxyId, query), clientToken, changed);

    /// <summary>Stops all sources. The watches keep their last results.</summary>
    public void Dispose()
    {
        if (Stopping.IsCancellationRequested) return;
        _stop.Cancel();
        _stop.Dispose();
    }

    IDisposable IMeshGraphHost.StartSource(MeshNode node) => RunningSource.Start(this, node, _logger);

    void IMeshGraphHost.Warn(string message) => Log.WarnOnce(message);

    void IMeshGraphHost.ReportBug(MeshQuery query, Exception exception) => Log.ReportBug(query, exception);

    /// <summary>Queues a change for the next pass.</summary>
    internal void Post(Action<MeshGraph> change)
    {
        lock (_gate)
        {
            _changes.Add(change);
            if (_changes.Count > 1) return;
        }

        _thread.Post(RunPass);
    }

    internal void Notify(Action changed)
    {
        try
        {
            changed();
        }
        catch (Exception ex)
        {
            BackgroundTask.LogFailure(_logger, ex, "xDS change notification");
        }
    }

    private void RunPass()
    {
        List<Action<MeshGraph>> changes;
        lock (_gate) (changes, _changes) = (_changes, []);
        if (Stopping.IsCancellationRequested) return;
        foreach (Action<MeshGraph> change in changes) change(_graph);
        _graph.Flush();
    }
}
