namespace Consul.Fast.Net.Rpc;

/// <summary>
/// Limits the memory held by encoded replies that peers have not yet read. Over the limit, further replies wait to be encoded; until then
/// they share their data with the state store and use no extra memory. Thread safe.
/// </summary>
/// <param name="totalMax">Maximum bytes across all connections.</param>
/// <param name="connectionMax">Maximum bytes per connection.</param>
internal sealed class ReplyBudget(long totalMax, long connectionMax)
{
    private long _held;
    private TaskCompletionSource? _released;

    public ReplyShare NewShare() => new(this);

    internal bool HasCapacityFor(long heldByConnection) =>
        heldByConnection < connectionMax && (Volatile.Read(ref _held) < totalMax || heldByConnection < ReplyShare.AlwaysMax);

    internal void Add(long bytes) => Interlocked.Add(ref _held, bytes);

    internal void Remove(long bytes)
    {
        Interlocked.Add(ref _held, -bytes);
        Interlocked.Exchange(ref _released, null)?.TrySetResult();
    }

    /// <summary>Completes the next time a reply releases its memory.</summary>
    internal Task NextReleaseAsync()
    {
        if (Volatile.Read(ref _released) is { } present) return present.Task;
        var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return (Interlocked.CompareExchange(ref _released, created, null) ?? created).Task;
    }
}

/// <summary>One connection's share of the budget. Thread safe.</summary>
internal sealed class ReplyShare(ReplyBudget budget)
{
    /// <summary>A connection that holds less than this may always reply, even if the global budget is exhausted.</summary>
    internal const long AlwaysMax = 1024 * 1024;

    private long _held;

    public bool HasCapacity => budget.HasCapacityFor(Volatile.Read(ref _held));

    public void Hold(long bytes)
    {
        Interlocked.Add(ref _held, bytes);
        budget.Add(bytes);
    }

    public void Release(long bytes)
    {
        Interlocked.Add(ref _held, -bytes);
        budget.Remove(bytes);
    }

    /// <summary>Completes on the thread pool once the budget has room.</summary>
    public async Task WhenCapacityAsync(CancellationToken cancellation)
    {
        while (!HasCapacity)
        {
            Task released = budget.NextReleaseAsync();
            // Check again: a release before the task was obtained does not signal it.
            if (HasCapacity) return;
            await released.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }
}
