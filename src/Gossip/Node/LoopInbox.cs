using System.Collections.Concurrent;

namespace Consul.Fast.Gossip.Node;

/// <summary>A work item that another thread posts to the loop. Exactly one of <c>Run</c> and <c>Cancel</c> is called.</summary>
internal interface ILoopWork
{
    /// <summary>Runs on the loop. Must not throw.</summary>
    void Run();

    /// <summary>Called, on any thread, if the loop has stopped.</summary>
    void Cancel();
}

/// <summary>A function run on the loop whose caller awaits the result or exception.</summary>
internal sealed class LoopCall<T>(Func<T> work) : ILoopWork
{
    private readonly TaskCompletionSource<T> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<T> Task => _done.Task;

    public void Run()
    {
        try
        {
            _done.SetResult(work());
        }
        catch (Exception exception) when (_done.TrySetException(exception))
        {
            // The caller gets the exception.
        }
    }

    public void Cancel() => _done.TrySetCanceled();
}

/// <summary>The loop's work queue. Work from peers is bounded by the stream limit; local commands are bounded here.</summary>
internal sealed class LoopInbox(Action wake)
{
    /// <summary>Reached only if the loop is stuck, in which case failing is better than queueing.</summary>
    private const int CallsMax = 8192;

    private readonly ConcurrentQueue<ILoopWork> _queue = new();
    private volatile bool _isClosed;

    /// <exception cref="IOException">The queue is full.</exception>
    public void Call(ILoopWork work)
    {
        if (_queue.Count >= CallsMax) throw new IOException($"{CallsMax} requests are already queued for the gossip pool");
        Add(work);
    }

    /// <summary>Enqueues work that must not be dropped, ignoring the limit.</summary>
    public void Add(ILoopWork work)
    {
        _queue.Enqueue(work);
        // Either the closing thread sees the work item, or this thread sees the closed flag.
        if (_isClosed) Close();
        else wake();
    }

    public bool TryTake([System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out ILoopWork? work) => _queue.TryDequeue(out work);

    /// <summary>Cancels all queued and future work.</summary>
    public void Close()
    {
        _isClosed = true;
        while (_queue.TryDequeue(out ILoopWork? work)) work.Cancel();
    }
}
