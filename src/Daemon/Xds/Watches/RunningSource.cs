using Consul.Fast.Daemon.Xds.Watches.Core;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Xds.Watches;

/// <summary>Runs the loop of one source, and passes its latest result to the graph.</summary>
internal sealed class RunningSource : ISourceSink, IDisposable
{
    /// <summary>How long the first load of a source may delay the results that depend on it.</summary>
    internal static readonly TimeSpan FirstLoadTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly MeshWatcher _watcher;
    private readonly MeshNode _node;
    private readonly CancellationTokenSource _stop;
    private ITimer? _firstLoad;
    private (object? Value, string? Error) _result;
    private bool _isQueued;
    private string? _loggedFailure;

    private RunningSource(MeshWatcher watcher, MeshNode node)
    {
        _watcher = watcher;
        _node = node;
        _stop = CancellationTokenSource.CreateLinkedTokenSource(watcher.Stopping);
    }

    public static RunningSource Start(MeshWatcher watcher, MeshNode node, ILogger logger)
    {
        var source = new RunningSource(watcher, node);
        source._firstLoad = watcher.Time.CreateTimer(
            static state => ((RunningSource)state!).Queue(), source, FirstLoadTimeout, Timeout.InfiniteTimeSpan);
        CancellationToken stop = source._stop.Token;
        _ = Task.Run(() => BackgroundTask.SuperviseAsync("xDS watch", source.FollowAsync, watcher.Time, logger, stop), stop);
        return source;
    }

    public void Set(object? value)
    {
        _loggedFailure = null;
        Queue((value, null));
    }

    public void Reject() => Queue((MeshNode.Rejected, null));

    public void SetError(string error) => Queue((null, error));

    public void ReportFailure(string error)
    {
        if (error != _loggedFailure && _watcher.Log.TryReportFailure(_node.Query, error)) _loggedFailure = error;
        Queue();
    }

    public void Dispose()
    {
        _firstLoad?.Dispose();
        _stop.Cancel();
        _stop.Dispose();
    }

    private Task FollowAsync(CancellationToken stop) => _watcher.Sources.FollowAsync(_node.Query, _node.Reader, this, stop);

    /// <param name="result">Null to keep the last result, and only end the first load.</param>
    private void Queue((object? Value, string? Error)? result = null)
    {
        lock (_gate)
        {
            _result = result ?? _result;
            if (_isQueued) return;
            _isQueued = true;
        }

        _watcher.Post(Apply);
    }

    private void Apply(MeshGraph graph)
    {
        _firstLoad?.Dispose();
        _firstLoad = null;
        (object? Value, string? Error) result;
        lock (_gate) (result, _isQueued) = (_result, false);
        graph.Set(_node, result.Value, result.Error);
    }
}
