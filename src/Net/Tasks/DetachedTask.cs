using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Net.Tasks;

/// <summary>Consumes a task that no caller awaits, so that its <see cref="PooledTaskBuilder"/> frame returns to the pool.</summary>
public static class DetachedTask
{
    private const int RetainedMax = 8;

    private static readonly FreeList<Observer> s_free = new(RetainedMax);

    /// <summary>Lets a task run on its own. It must not fail: as with <c>async void</c>, that ends the process.</summary>
    public static void Detach(this ValueTask task)
    {
        if (task.IsCompleted) task.GetAwaiter().GetResult();
        else (s_free.TryTake(out Observer? free) ? free : new Observer()).Observe(task);
    }

    private sealed class Observer
    {
        private readonly Action _consume;
        private ValueTask _task;

        public Observer() => _consume = Consume;

        public void Observe(ValueTask task)
        {
            _task = task;
            task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_consume);
        }

        private void Consume()
        {
            _task.GetAwaiter().GetResult();
            _task = default;
            s_free.Return(this);
        }
    }
}
