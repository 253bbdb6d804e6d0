namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Runs updates of catalog nodes concurrently, so that they share Raft commits. Each update decides what to write from the applied state,
/// so it waits for earlier updates that may concern the same node. Not thread safe.
/// </summary>
/// <param name="leadership">Cancels the updates that have not started.</param>
internal sealed class NodeUpdates(CancellationToken leadership)
{
    /// <summary>Bounds how long the write of a client waits behind these updates.</summary>
    private const int RunningMax = 256;

    private readonly List<Task> _running = [];

    /// <summary>The names and IDs of the running updates' nodes. A write with a known ID renames that node.</summary>
    private readonly HashSet<string> _nodes = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Completes when the update has started.</summary>
    /// <param name="id">Empty if the update names no ID.</param>
    public async ValueTask StartAsync(string name, string id, Func<ValueTask> update)
    {
        if (_running.Count == RunningMax || _nodes.Contains(name) || _nodes.Contains(id)) await WaitAsync();
        leadership.ThrowIfCancellationRequested();
        Task running = update().AsTask();
        if (running.IsCompletedSuccessfully) return;
        _running.Add(running);
        _nodes.Add(name);
        if (id.Length > 0) _nodes.Add(id);
    }

    /// <summary>Waits for all updates that have started.</summary>
    public Task WaitAsync()
    {
        var all = Task.WhenAll(_running);
        _running.Clear();
        _nodes.Clear();
        return all;
    }
}
