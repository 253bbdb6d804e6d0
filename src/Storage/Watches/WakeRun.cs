using Consul.Fast.Net.Transport;

namespace Consul.Fast.Storage.Watches;

/// <summary>
/// Resumes the queries woken by one change. Runs on the thread pool, because the queries write whole responses, which must not happen on
/// the thread that applies the log. Queries resume in batches, so responses on one connection are sent together, and the run yields to
/// other work between batches.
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

    /// <returns>Whether more waiters remain.</returns>
    private bool RunBatch()
    {
        int size = Math.Clamp(woken.Count / Environment.ProcessorCount, 1, BatchMax);
        int end = Interlocked.Add(ref _taken, size);
        using WorkBatch batch = WorkBatch.Begin();
        for (int i = end - size; i < Math.Min(end, woken.Count); i++) woken[i].Execute();
        return end < woken.Count;
    }
}
