namespace Consul.Fast.Tests;

/// <summary>Blocks every thread pool thread until disposed. Only for tests that run in their own process.</summary>
internal sealed class SaturatedPool : IDisposable
{
    private readonly TaskCompletionSource _released = new();
    private volatile bool _hasRunWork;

    private SaturatedPool()
    {
    }

    /// <summary>Runs a synchronous test body on a dedicated thread while the pool runs nothing.</summary>
    public static Task RunAsync(Action body) => Task.Factory.StartNew(
        () =>
        {
            using var pool = new SaturatedPool();
            pool.Saturate();
            body();
            Assert.False(pool._hasRunWork, "the thread pool was not saturated");
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
        TaskScheduler.Default);

    /// <summary>Polls a condition without the thread pool.</summary>
    public static void WaitUntil(Func<bool> condition, string what) =>
        Assert.True(SpinWait.SpinUntil(() => condition() || Pause(), TimeSpan.FromSeconds(60)), $"timed out waiting for {what}");

    public void Dispose() => _released.SetResult();

    private static bool Pause()
    {
        Thread.Sleep(10);
        return false;
    }

    private void Saturate()
    {
        ThreadPool.GetMinThreads(out int workers, out _);
        ThreadPool.GetMaxThreads(out _, out int completions);
        workers = Math.Max(workers, Environment.ProcessorCount);
        Assert.True(ThreadPool.SetMaxThreads(workers, completions));
        int blocked = 0;
        // Twice the limit, in case the pool has grown beyond it already.
        for (int i = 0; i < 2 * Math.Max(workers, ThreadPool.ThreadCount); i++)
        {
            ThreadPool.QueueUserWorkItem(_ =>
            {
                Interlocked.Increment(ref blocked);
                _released.Task.Wait();
            });
        }

        WaitUntil(() => Volatile.Read(ref blocked) >= workers, "all pool threads to block");
        ThreadPool.QueueUserWorkItem(_ => _hasRunWork = true);
    }
}
