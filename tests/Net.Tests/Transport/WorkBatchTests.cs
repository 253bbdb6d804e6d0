using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Transport;

public sealed class WorkBatchTests
{
    private readonly List<string> _done = [];

    [Fact]
    public void Work_is_done_once_and_in_order_when_the_outermost_batch_ends()
    {
        WorkItem first = Note("first"), second = Note("second");
        using (WorkBatch outer = WorkBatch.Begin())
        {
            outer.Defer(first);
            using (WorkBatch inner = WorkBatch.Begin()) inner.Defer(second);
            Assert.True(WorkBatch.TryDefer(first));
            Assert.Empty(_done);
        }

        Assert.Equal(["first", "second"], _done);
        Assert.False(WorkBatch.TryDefer(first));
    }

    [Fact]
    public void Completed_work_can_be_deferred_again_by_later_work()
    {
        WorkItem flush = Note("flush");
        using (WorkBatch batch = WorkBatch.Begin())
        {
            batch.Defer(flush);
            batch.Defer(new WorkItem(() =>
            {
                using WorkBatch own = WorkBatch.Begin();
                own.Defer(flush);
                _done.Add("round");
            }));
        }

        Assert.Equal(["flush", "round", "flush"], _done);
    }

    [Fact]
    public async Task Outside_a_batch_scheduled_work_runs_on_the_pool()
    {
        var isPool = new TaskCompletionSource<bool>();
        var thread = new Thread(() => WorkBatch.Schedule(new WorkItem(() => isPool.SetResult(Thread.CurrentThread.IsThreadPoolThread))));
        thread.Start();
        Assert.True(await isPool.Task.WaitAsync(Until.Deadline));
    }

    private WorkItem Note(string what) => new(() => _done.Add(what));
}
