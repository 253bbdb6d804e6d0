using Consul.Fast.Net;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Node;

/// <summary>An item posted to a <see cref="SerialLoop"/>. It can be in only one queue at a time.</summary>
internal abstract class LoopItem
{
    internal LoopItem? Next;

    /// <summary>The queue on which to process this item if it blocks; null for a non-blocking item.</summary>
    internal virtual WorkQueue? BlockingQueue => null;
}

/// <summary>
/// Serializes access to state without a dedicated thread: items posted from any thread are processed in order, by at most one thread at a
/// time. Posting is lock-free and does not allocate.
/// </summary>
internal abstract class SerialLoop : IThreadPoolWorkItem
{
    /// <summary>Number of rounds that a borrowed thread runs before it calls <see cref="Dispatch"/>.</summary>
    private const int MaxRounds = 3;

    private readonly WorkItem _runIfFree;
    private LoopItem? _head;

    /// <summary>The rest of a round that a blocking item has interrupted, in arrival order.</summary>
    private LoopItem? _interrupted;
    private bool _isOwned;

    protected SerialLoop() => _runIfFree = new WorkItem(RunIfFree);

    void IThreadPoolWorkItem.Execute() => Run();

    /// <summary>Posts an item without processing it on the caller's stack.</summary>
    public void Post(LoopItem item)
    {
        Push(item);
        if (TryOwn()) Dispatch();
    }

    /// <summary>
    /// Posts an item and processes it on this thread, saving a thread switch, unless another thread is running the loop. Items posted
    /// within a <see cref="WorkBatch"/> are processed in one round at the end of the batch, unless another thread takes them first.
    /// </summary>
    public void PostInline(LoopItem item)
    {
        Push(item);
        using WorkBatch batch = WorkBatch.Begin();
        batch.Defer(_runIfFree);
    }

    /// <summary>Schedules this loop on its default thread, for when it cannot run on a caller's thread.</summary>
    protected virtual void Dispatch() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    protected abstract void Process(LoopItem item);

    /// <summary>Called after all items that had arrived are processed.</summary>
    protected abstract void EndRound();

    /// <summary>Called when <see cref="Process"/> or <see cref="EndRound"/> throws, which indicates a bug.</summary>
    protected abstract void OnException(Exception exception);

    /// <summary>Returns work from the finished round that can run after ownership is released, or null. The work may block.</summary>
    protected virtual IThreadPoolWorkItem? TakeDeferredWork() => null;

    private void Push(LoopItem item)
    {
        LoopItem? head;
        do item.Next = head = Volatile.Read(ref _head);
        while (Interlocked.CompareExchange(ref _head, item, head) != head);
    }

    /// <summary>Returns true if there are items and this thread acquired ownership of the loop.</summary>
    private bool TryOwn() => Volatile.Read(ref _head) is not null && !Interlocked.Exchange(ref _isOwned, true);

    private void RunIfFree()
    {
        if (TryOwn()) Run();
    }

    private void Run()
    {
        for (int round = 1; ; round++)
        {
            if (!RunRound()) return;
            IThreadPoolWorkItem? deferredWork = TakeDeferredWork();
            // A full fence: either this thread sees a new item, or the posting thread sees no owner.
            Interlocked.Exchange(ref _isOwned, false);
            if (!TryOwn())
            {
                deferredWork?.Execute();
                return;
            }

            if (deferredWork is not null) ThreadPool.UnsafeQueueUserWorkItem(deferredWork, preferLocal: false);
            if (round < MaxRounds) continue;
            Dispatch();
            return;
        }
    }

    /// <returns>False if ownership passed to a work queue.</returns>
    private bool RunRound()
    {
        try
        {
            LoopItem? item = _interrupted ?? InOrder(Interlocked.Exchange(ref _head, null));
            _interrupted = null;
            while (item is not null)
            {
                LoopItem? next = item.Next;
                item.Next = null;
                if (item.BlockingQueue is { } queue)
                {
                    _interrupted = next;
                    ProcessOn(queue, item);
                    return false;
                }

                Process(item);
                item = next;
            }

            EndRound();
        }
        catch (Exception e)
        {
            OnException(e);
        }

        return true;
    }

    private void ProcessOn(WorkQueue queue, LoopItem item) => queue.Post(() =>
    {
        try
        {
            Process(item);
        }
        catch (Exception e)
        {
            OnException(e);
        }

        Dispatch();
    });

    /// <summary>Reverses the newest-first list into arrival order.</summary>
    private static LoopItem? InOrder(LoopItem? newest)
    {
        LoopItem? ordered = null;
        while (newest is not null)
        {
            LoopItem? older = newest.Next;
            newest.Next = ordered;
            ordered = newest;
            newest = older;
        }

        return ordered;
    }
}
