using Consul.Fast.Net.Transport;

namespace Consul.Fast.Storage.Watches;

/// <summary>
/// Lets the queries that one change has woken go on, on the thread pool: they write whole answers, which the thread that applies the
/// log must not. They do so in batches, so that answers on one connection leave together.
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
        using (WorkBatch.Begin())
        {
            for (int i = 0; i < BatchMax; i++)
            {
                int next = Interlocked.Increment(ref _taken) - 1;
                if (next >= woken.Count) return;
                woken[next].Execute();
            }
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}
