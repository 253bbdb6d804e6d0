using System.Threading.Tasks.Sources;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Transport;

/// <summary>
/// An auto-reset event for a single loop. A signal sent while the loop is running is retained, and multiple signals coalesce. Signaling
/// does not allocate and returns before the loop resumes, which happens at the end of the caller's <see cref="WorkBatch"/> or otherwise on
/// the <see cref="RaftThread"/>.
/// </summary>
internal sealed class WakeSignal : IValueTaskSource, IThreadPoolWorkItem
{
    private const int Idle = 0;
    private const int Signalled = 1;
    private const int Waiting = 2;

    // ManualResetValueTaskSourceCore would queue the continuation to the thread pool if a signal raced with its registration.
    private Action<object?>? _continuation;
    private object? _continuationState;
    private volatile bool _isWoken;
    private int _state;

    /// <summary>Thread safe.</summary>
    public void Set()
    {
        if (Interlocked.CompareExchange(ref _state, Signalled, Idle) != Waiting) return;
        if (Interlocked.CompareExchange(ref _state, Idle, Waiting) == Waiting) RaftThread.Schedule(this);
    }

    /// <summary>
    /// Completes after the next signal, or immediately if a signal is pending. Supports one waiter, which must then recheck its condition.
    /// </summary>
    public ValueTask WaitAsync()
    {
        if (Interlocked.Exchange(ref _state, Idle) == Signalled) return ValueTask.CompletedTask;
        _isWoken = false;
        return new ValueTask(this, 0);
    }

    void IThreadPoolWorkItem.Execute()
    {
        (Action<object?> continuation, object? state) = (_continuation!, _continuationState);
        (_continuation, _continuationState, _isWoken) = (null, null, true);
        continuation(state);
    }

    void IValueTaskSource.GetResult(short token)
    {
        // A wait has no result and cannot fail.
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) =>
        _isWoken ? ValueTaskSourceStatus.Succeeded : ValueTaskSourceStatus.Pending;

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        (_continuation, _continuationState) = (continuation, state);
        if (Interlocked.CompareExchange(ref _state, Waiting, Idle) == Idle) return;
        Interlocked.Exchange(ref _state, Idle);
        RaftThread.Schedule(this);
    }
}
