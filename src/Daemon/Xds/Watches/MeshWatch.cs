using Consul.Fast.Daemon.Xds.Watches.Core;

namespace Consul.Fast.Daemon.Xds.Watches;

/// <summary>The latest result of a watched query. Thread safe.</summary>
internal sealed class MeshWatch<T>(MeshWatcher watcher, Action changed) : IMeshObserver, IDisposable
    where T : class
{
    private volatile T? _value;
    private volatile string? _error;
    private int _isDisposed;

    /// <summary>Null while data that the value needs is missing, and while there is an <see cref="Error"/>.</summary>
    public T? Value => _value;

    /// <summary>Why the value cannot be computed, or null.</summary>
    public string? Error => _error;

    /// <summary>Only accessed on the watcher's thread.</summary>
    public MeshNode? Node { get; set; }

    /// <summary>Ends the watch. A notification that has already begun may still arrive.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0) watcher.Post(graph => graph.Unobserve(Node!, this));
    }

    void IMeshObserver.Publish(object? value, string? error)
    {
        if (Volatile.Read(ref _isDisposed) != 0 || (error == _error && Equals(value as T, _value))) return;
        _value = value as T;
        _error = error;
        watcher.Notify(changed);
    }
}
