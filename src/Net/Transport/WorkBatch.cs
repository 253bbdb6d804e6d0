namespace Consul.Fast.Net.Transport;

/// <summary>
/// The requests that a thread serves in one go. What they have in common, a write to a connection or a round of Raft, is put off to
/// the end of the batch and done once, on the same thread. A batch inside another is a part of it. Never open across an await.
/// </summary>
public readonly ref struct WorkBatch
{
    [ThreadStatic]
    private static State? _ofThread;

    private readonly State _state;

    private WorkBatch(State state) => _state = state;

    /// <summary>Opens a batch on this thread, until it is disposed.</summary>
    public static WorkBatch Begin()
    {
        State state = _ofThread ??= new State();
        state.Depth++;
        return new WorkBatch(state);
    }

    /// <summary>Puts work off to the end of this thread's batch, unless it waits there already.</summary>
    /// <param name="work">Must neither block nor throw.</param>
    /// <returns>False when the thread is in no batch.</returns>
    public static bool TryDefer(IThreadPoolWorkItem work)
    {
        if (_ofThread is not { Depth: > 0 } state) return false;
        new WorkBatch(state).Defer(work);
        return true;
    }

    /// <summary>Runs work soon, but not now: at the end of this thread's batch, or else on the thread pool.</summary>
    /// <param name="work">Must neither block nor throw.</param>
    public static void Schedule(IThreadPoolWorkItem work)
    {
        if (!TryDefer(work)) ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
    }

    /// <inheritdoc cref="TryDefer"/>
    public void Defer(IThreadPoolWorkItem work)
    {
        foreach (IThreadPoolWorkItem waiting in _state.Deferred)
        {
            if (ReferenceEquals(waiting, work)) return;
        }

        _state.Deferred.Enqueue(work);
    }

    /// <summary>Does what was put off, and what that puts off in turn.</summary>
    public void Dispose()
    {
        try
        {
            while (_state.Depth == 1 && _state.Deferred.TryDequeue(out IThreadPoolWorkItem? work)) work.Execute();
        }
        finally
        {
            _state.Depth--;
        }
    }

    private sealed class State
    {
        public Queue<IThreadPoolWorkItem> Deferred { get; } = new();

        public int Depth { get; set; }
    }
}

/// <summary>A method as a piece of work; made once, it is queued without an allocation.</summary>
public sealed class WorkItem(Action action) : IThreadPoolWorkItem
{
    public void Execute() => action();
}
