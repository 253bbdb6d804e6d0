namespace Consul.Fast.Net;

/// <summary>Periodic work on a <see cref="WorkQueue"/>. While the queue is stalled, requests merge instead of piling up.</summary>
public sealed class CoalescedWork
{
    private readonly WorkQueue _queue;
    private readonly Action _run;
    private bool _isQueued;

    public CoalescedWork(WorkQueue queue, Action work)
    {
        _queue = queue;
        _run = () =>
        {
            Interlocked.Exchange(ref _isQueued, false);
            work();
        };
    }

    /// <summary>Queues the work unless it is queued already. Thread safe.</summary>
    public void Request()
    {
        if (!Interlocked.Exchange(ref _isQueued, true)) _queue.Post(_run);
    }
}
