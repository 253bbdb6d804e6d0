namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>A queued or completed write of a TTL check's state file. Callers must serialize access.</summary>
internal sealed class TtlWrite
{
    private bool _hasStarted;

    /// <param name="enqueue">Queues the write, which begins with <see cref="Start"/>.</param>
    public TtlWrite(PersistedTtl content, Func<TtlWrite, Task<string?>> enqueue)
    {
        Content = content;
        Saved = enqueue(this);
    }

    public PersistedTtl Content { get; private set; }

    /// <summary>Completes with the error, or with null once the file has the content.</summary>
    public Task<string?> Saved { get; }

    public bool HasFailed => Saved.IsCompleted && !(Saved.IsCompletedSuccessfully && Saved.Result is null);

    /// <summary>Makes <see cref="Content"/> final.</summary>
    public void Start() => _hasStarted = true;

    /// <summary>
    /// Returns whether this write also persists a later result. A queued write takes the result, so a stalled disk builds no backlog. The
    /// expiry is stored in whole seconds, so a check with a steady result is written at most once a second.
    /// </summary>
    public bool TryInclude(PersistedTtl result)
    {
        if (!_hasStarted) Content = result;
        return result == Content && !HasFailed;
    }
}
