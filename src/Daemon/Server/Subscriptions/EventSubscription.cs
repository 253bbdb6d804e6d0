using System.Threading.Tasks.Sources;

namespace Consul.Fast.Daemon.Server.Subscriptions;

/// <summary>
/// One subscriber's position in a service's event stream. Used by a single loop, which drains the available events and then parks. A parked
/// subscription holds no memory beyond this object. <see cref="End"/> may be called from any thread.
/// </summary>
internal sealed class EventSubscription(ServiceEvents service) : IValueTaskSource<bool>, IDisposable
{
    private ManualResetValueTaskSourceCore<bool> _wake = new() { RunContinuationsAsynchronously = true };

    /// <summary>
    /// The snapshot to send before any events, or null. This and the following properties are guarded by the service's lock.
    /// </summary>
    public byte[]? Snapshot { get; set; }

    /// <summary>Whether the subscriber's view is stale, so that it must be told to reset before it receives the snapshot.</summary>
    public bool MustReset { get; set; }

    /// <summary>The sequence number of the next event.</summary>
    public ulong Next { get; set; }

    /// <summary>The index in the list of parked subscriptions, or -1 if not parked.</summary>
    public int ParkedIndex { get; set; } = -1;

    public bool IsEnded { get; set; }

    /// <summary>Returns the next message or messages, or null if none are available or the subscription has ended.</summary>
    public byte[]? Take() => service.Take(this);

    /// <summary>Waits until a message is available.</summary>
    /// <returns>False if the subscription has ended and the subscriber must resubscribe.</returns>
    public ValueTask<bool> WaitAsync() => service.WaitAsync(this);

    /// <summary>Ends the subscription.</summary>
    public void End() => service.End(this);

    /// <summary>Unsubscribes after the subscriber has disconnected.</summary>
    public void Dispose() => service.Leave(this);

    /// <summary>Starts a new wait. Called only by <c>ServiceEvents</c>.</summary>
    public ValueTask<bool> Sleep()
    {
        _wake.Reset();
        return new ValueTask<bool>(this, _wake.Version);
    }

    /// <summary>Completes the wait. Called only by <c>ServiceEvents</c>, outside its lock.</summary>
    public void Wake(bool hasMore) => _wake.SetResult(hasMore);

    bool IValueTaskSource<bool>.GetResult(short token) => _wake.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _wake.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _wake.OnCompleted(continuation, state, token, flags);
}
