using Consul.Fast.Net.Transport;

namespace Consul.Fast.Storage.Watches;

/// <summary>
/// Resumes the queries woken by one change. Runs on the thread pool, because the queries write whole responses, which must not happen on
/// the thread that applies the log. Queries resume in batches, so responses on one connection are sent together, and the run yields to
/// other work between batches. A batch takes one query at a time, and schedules the next batch first, so another thread resumes the
/// queries behind a slow one.
/// </summary>
internal sealed class WakeRun(List<Waiter> woken) : IThreadPoolWorkItem
{
    private const int BatchMax = 64;

    private int _taken;

    public void Schedule() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    void IThreadPoolWorkItem.Execute()
    {
        using WorkBatch batch = WorkBatch.Begin();
        for (int count = 0; count < BatchMax; count++)
        {
            int taken = Interlocked.Increment(ref _taken);
            if (taken > woken.Count) return;
            if (count == 0 && taken < woken.Count) Schedule();
            woken[taken - 1].Execute();
        }
    }
}
