using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Cache;

/// <summary>
/// One upstream query, shared by all requests with the same key and the same permissions. A subclass follows the upstream until
/// <see cref="Stopping"/> is cancelled, and holds its results. Thread safe.
/// </summary>
/// <param name="key">Includes the token, if the results depend on it.</param>
#pragma warning disable CA1001 // A CancellationTokenSource without a timer needs no disposal.
internal abstract class SharedQuery<TKey>(TKey key)
#pragma warning restore CA1001
{
    private readonly CancellationTokenSource _stop = new();
    private Action? _unregister;
    private string? _permissionsVersion;
    private volatile bool _isEnded;
    private long _usedAt;
    private int _waiting;

    public TKey Key => key;

    public bool IsEnded => _isEnded;

    /// <summary>The error that ended the query; null if it was evicted, or if the agent is stopping.</summary>
    public string? Error { get; private set; }

    /// <summary>The time of the last request, on the owner's clock.</summary>
    public TimeSpan UsedAt
    {
        get => new(Volatile.Read(ref _usedAt));
        set => Volatile.Write(ref _usedAt, value.Ticks);
    }

    public bool HasWaiters => Volatile.Read(ref _waiting) > 0;

    public CancellationToken Stopping => _stop.Token;

    /// <summary>Guards the results.</summary>
    protected Lock Gate { get; } = new();

    /// <inheritdoc cref="DeliveryAuthorizer.MayDeliver"/>
    public bool MayDeliverTo(ResolvedToken? caller) => DeliveryAuthorizer.MayDeliver(_permissionsVersion, caller);

    /// <summary>Stops the upstream and unregisters the query, so that later requests get a new one. Idempotent.</summary>
    public void End(string? error = null)
    {
        lock (Gate)
        {
            if (_isEnded) return;
            Error = error;
            _isEnded = true;
        }

        _unregister?.Invoke();
        // The caller may hold a lock, so the upstream must not continue on this thread.
        _ = _stop.CancelAsync();
        OnEnded();
    }

    /// <summary>Stops the upstream when the agent stops. The last result stays readable for the remaining requests.</summary>
    internal virtual void Shutdown() => _stop.Cancel();

    internal void OnRegistered(ResolvedToken? caller, Action unregister) =>
        (_permissionsVersion, _unregister) = (caller?.PermissionsVersion, unregister);

    protected virtual void OnEnded()
    {
    }

    /// <summary>Counts a waiting request, which protects the query from idle eviction until <see cref="EndWait"/>.</summary>
    internal void BeginWait() => Interlocked.Increment(ref _waiting);

    internal void EndWait() => Interlocked.Decrement(ref _waiting);
}
