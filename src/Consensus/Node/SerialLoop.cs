using Consul.Fast.Net;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Node;

/// <summary>Something posted to a <see cref="SerialLoop"/>; in one queue at a time.</summary>
internal abstract class LoopItem
{
    internal LoopItem? Next;

    /// <summary>The queue that processes this item because it blocks; null for an ordinary item.</summary>
    internal virtual WorkQueue? BlockingQueue => null;
}

/// <summary>
/// An owner of state: items posted from any thread are processed one after the other, by at most one thread, without a
/// thread of its own. Posting takes no lock and allocates nothing.
/// </summary>
internal abstract class SerialLoop : IThreadPoolWorkItem
{
    /// <summary>Rounds a borrowed thread works before it calls <see cref="Dispatch"/>.</summary>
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
    /// Posts an item and processes it on this thread unless another one is at work: saves a thread switch. What is posted within a
    /// <see cref="WorkBatch"/> makes one round at its end, unless another thread comes first.
    /// </summary>
    public void PostInline(LoopItem item)
    {
        Push(item);
        using WorkBatch batch = WorkBatch.Begin();
        batch.Defer(_runIfFree);
    }

    /// <summary>Queues this loop on the thread that runs it when no caller lends one.</summary>
    protected virtual void Dispatch() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    protected abstract void Process(LoopItem item);

    /// <summary>Called after all items that had arrived are processed.</summary>
    protected abstract void EndRound();

    /// <summary>An exception left <see cref="Process"/> or <see cref="EndRound"/>: a programming fault.</summary>
    protected abstract void OnFault(Exception exception);

    /// <summary>Work of the finished round that needs no ownership any more, or null. It may block without harm.</summary>
    protected virtual IThreadPoolWorkItem? TakeAfterwork() => null;

    private void Push(LoopItem item)
    {
        LoopItem? head;
        do item.Next = head = Volatile.Read(ref _head);
        while (Interlocked.CompareExchange(ref _head, item, head) != head);
    }

    /// <summary>True when there are items and this thread became their owner.</summary>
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
            IThreadPoolWorkItem? afterwork = TakeAfterwork();
            // A full fence: either this thread sees a new item, or the one that posts it sees no owner.
            Interlocked.Exchange(ref _isOwned, false);
            if (!TryOwn())
            {
                afterwork?.Execute();
                return;
            }

            if (afterwork is not null) ThreadPool.UnsafeQueueUserWorkItem(afterwork, preferLocal: false);
            if (round < MaxRounds) continue;
            Dispatch();
            return;
        }
    }

    /// <returns>False if a work queue has taken over the ownership.</returns>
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
            OnFault(e);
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
            OnFault(e);
        }

        Dispatch();
    });

    /// <summary>Turns the chain, newest first, into arrival order.</summary>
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
