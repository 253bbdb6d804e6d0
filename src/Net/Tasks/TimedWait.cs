using System.Threading.Tasks.Sources;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.ObjectPool;

namespace Consul.Fast.Net.Tasks;

/// <summary>The outcome of a wait for a <see cref="ValueTask{T}"/>.</summary>
/// <param name="Value">The result, if the task succeeded in time.</param>
/// <param name="Remainder">Null if the task succeeded in time. Otherwise the task, which is overdue or has failed.</param>
public readonly record struct TimedResult<T>(T? Value, Task<T>? Remainder);

/// <summary>Races one task against a timer. Reused only if the timer has not fired, so a late result cannot reach another wait.</summary>
internal sealed class TimedWait<T> : TimerEntry, IValueTaskSource<TimedResult<T>>, IThreadPoolWorkItem
{
    private const int PooledMax = 256;

    private static readonly DefaultObjectPool<TimedWait<T>> s_pool = new(new DefaultPooledObjectPolicy<TimedWait<T>>(), PooledMax);

    private readonly TaskCompletionSource<T> _remainder = new();
    private readonly Action _onCompleted;
    private ManualResetValueTaskSourceCore<TimedResult<T>> _core;
    private ValueTask<T> _task;
    private TimerWheel? _timers;
    private bool _hasEnded;

    public TimedWait() => _onCompleted = OnTaskCompleted;

    public static ValueTask<TimedResult<T>> StartAsync(ValueTask<T> task, TimeSpan limit, TimerWheel timers)
    {
        if (task.IsCompletedSuccessfully) return new(new TimedResult<T>(task.Result, Remainder: null));
        TimedWait<T> wait = s_pool.Get();
        (wait._task, wait._timers) = (task, timers);
        timers.Schedule(wait, limit);
        task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(wait._onCompleted);
        return new(wait, wait._core.Version);
    }

    public TimedResult<T> GetResult(short token)
    {
        TimedResult<T> result = _core.GetResult(token);
        if (result.Remainder is not null) return result;
        _core.Reset();
        (_task, _timers) = (default, null);
        s_pool.Return(this);
        return result;
    }

    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);

    void IThreadPoolWorkItem.Execute() => EndWithRemainder();

    protected internal override void OnTimer() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    private void OnTaskCompleted()
    {
        if (_timers!.Cancel(this) && _task.IsCompletedSuccessfully)
        {
            _core.SetResult(new TimedResult<T>(_task.Result, Remainder: null));
            return;
        }

        _remainder.SetFromTask(_task.AsTask());
        EndWithRemainder();
    }

    private void EndWithRemainder()
    {
        if (!Interlocked.Exchange(ref _hasEnded, true)) _core.SetResult(new TimedResult<T>(default, _remainder.Task));
    }
}
