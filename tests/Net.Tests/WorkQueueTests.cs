namespace Consul.Fast.Net.Tests;

public sealed class WorkQueueTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Work_runs_in_order_off_the_thread_pool()
    {
        var queue = new WorkQueue("test");
        var order = new List<int>();
        bool[] onPool = await Task.WhenAll(Enumerable.Range(0, 1000).Select(i => queue.RunAsync(() =>
        {
            order.Add(i);
            return Thread.CurrentThread.IsThreadPoolThread;
        }))).WaitAsync(Deadline);
        Assert.Equal(Enumerable.Range(0, 1000), order);
        Assert.DoesNotContain(true, onPool);
    }

    [Fact]
    public async Task An_exception_reaches_the_caller_and_the_queue_continues()
    {
        var queue = new WorkQueue("test");
        await Assert.ThrowsAsync<IOException>(() => queue.RunAsync(static () => throw new IOException()));
        Assert.Equal(7, await queue.RunAsync(static () => 7).WaitAsync(Deadline));
    }

    [Fact]
    public async Task An_idle_thread_exits_and_later_work_starts_another()
    {
        var queue = new WorkQueue("test") { IdleTimeout = TimeSpan.FromMilliseconds(1) };
        Thread first = await queue.RunAsync(static () => Thread.CurrentThread);
        Assert.True(first.Join(Deadline));
        Assert.NotSame(first, await queue.RunAsync(static () => Thread.CurrentThread).WaitAsync(Deadline));
    }

    [Fact]
    public async Task Requests_for_periodic_work_merge_while_the_queue_is_stalled()
    {
        var queue = new WorkQueue("test");
        using var stall = new ManualResetEventSlim();
        int runs = 0;
        var work = new CoalescedWork(queue, () => runs++);
        queue.Post(stall.Wait);
        for (int i = 0; i < 5; i++) work.Request();
        stall.Set();
        Assert.Equal(1, await queue.RunAsync(() => runs));
        work.Request();
        Assert.Equal(2, await queue.RunAsync(() => runs));
    }
}
