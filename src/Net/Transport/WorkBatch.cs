namespace Consul.Fast.Net.Transport;

/// <summary>
/// A batch of requests that one thread handles together. Shared work, such as a connection write or a Raft round, is deferred to the end of
/// the batch and runs once on the same thread. Nested batches join the outer batch. Must not stay open across an await.
/// </summary>
public readonly ref struct WorkBatch
{
    [ThreadStatic]
    private static State? _ofThread;

    private readonly State _state;

    private WorkBatch(State state) => _state = state;

    /// <summary>Whether this thread has an open batch.</summary>
    public static bool IsOpen => _ofThread is { Depth: > 0 };

    /// <summary>Opens a batch on this thread. Disposing it ends the batch.</summary>
    public static WorkBatch Begin()
    {
        State state = _ofThread ??= new State();
        state.Depth++;
        return new WorkBatch(state);
    }

    /// <summary>Defers work to the end of this thread's batch, unless it is already deferred.</summary>
    /// <param name="work">Must neither block nor throw.</param>
    /// <returns>False if the thread has no open batch.</returns>
    public static bool TryDefer(IThreadPoolWorkItem work)
    {
        if (_ofThread is not { Depth: > 0 } state) return false;
        new WorkBatch(state).Defer(work);
        return true;
    }

    /// <summary>
    /// Schedules work for the end of this thread's batch, or on the thread pool if there is no batch. Never runs it inline.
    /// </summary>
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

    /// <summary>Runs the deferred work, including any work that it defers in turn.</summary>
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

/// <summary>Wraps a delegate as a reusable work item, so that queueing it does not allocate.</summary>
public sealed class WorkItem(Action action) : IThreadPoolWorkItem
{
    public void Execute() => action();
}
