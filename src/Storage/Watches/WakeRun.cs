using Consul.Fast.Net.Transport;

namespace Consul.Fast.Storage.Watches;

/// <summary>
/// Lets the queries that one change has woken go on, on the thread pool: they write whole answers, which the thread that applies the
/// log must not. They do so in batches, so that answers on one connection leave together, and make way for other work.
/// </summary>
internal sealed class WakeRun(List<Waiter> woken) : IThreadPoolWorkItem
{
    private const int BatchMax = 64;

    private int _taken;

    public void Start()
    {
        for (int i = Math.Min(Environment.ProcessorCount, woken.Count); i > 0; i--)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute()
    {
        while (RunBatch())
        {
            if (ThreadPool.PendingWorkItemCount == 0) continue;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            return;
        }
    }

    /// <returns>Whether more are left.</returns>
    private bool RunBatch()
    {
        int size = Math.Clamp(woken.Count / Environment.ProcessorCount, 1, BatchMax);
        int end = Interlocked.Add(ref _taken, size);
        using WorkBatch batch = WorkBatch.Begin();
        for (int i = end - size; i < Math.Min(end, woken.Count); i++) woken[i].Execute();
        return end < woken.Count;
    }
}
