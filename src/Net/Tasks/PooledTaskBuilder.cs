using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Consul.Fast.Net.Tasks;

/// <summary>
/// Builds the <see cref="ValueTask{T}"/> of an async method that runs for many requests concurrently, without allocating. The runtime's
/// <see cref="PoolingAsyncValueTaskMethodBuilder{T}"/> retains one frame per thread and core, which suffices only for sequential calls.
/// The task must be consumed exactly once.
/// </summary>
[SuppressMessage("Design", "CA1000", Justification = "The compiler requires these members.")]
[SuppressMessage("Performance", "CA1822", Justification = "The compiler requires these members.")]
public struct PooledTaskBuilder<T>
{
    private AsyncFrame<T>? _frame;
    private ValueTask<T> _completed;

    public readonly ValueTask<T> Task => _frame is { } frame ? new ValueTask<T>(frame, frame.Token) : _completed;

    /// <summary>Null while the call has not been suspended.</summary>
    internal readonly AsyncFrame? Frame => _frame;

    public static PooledTaskBuilder<T> Create() => default;

    /// <summary>Runs the method up to its first await, and restores the caller's execution context.</summary>
    public readonly void Start<TStateMachine>(ref TStateMachine stateMachine)
        where TStateMachine : IAsyncStateMachine => AsyncTaskMethodBuilder.Create().Start(ref stateMachine);

    public readonly void SetStateMachine(IAsyncStateMachine stateMachine) => ArgumentNullException.ThrowIfNull(stateMachine);

    public void SetResult(T result)
    {
        if (_frame is { } frame) frame.SetResult(result);
        else _completed = new ValueTask<T>(result);
    }

    public void SetException(Exception exception)
    {
        if (_frame is { } frame)
        {
            frame.SetException(exception);
            return;
        }

        // This builder reports a cancellation as such, and not as a failure.
        var failed = AsyncValueTaskMethodBuilder<T>.Create();
        failed.SetException(exception);
        _completed = failed.Task;
    }

    public void AwaitOnCompleted<TAwaiter, TStateMachine>(ref TAwaiter awaiter, ref TStateMachine stateMachine)
        where TAwaiter : INotifyCompletion
        where TStateMachine : IAsyncStateMachine => awaiter.OnCompleted(AsyncFrame<T, TStateMachine>.Suspend(ref stateMachine, ref _frame));

    public void AwaitUnsafeOnCompleted<TAwaiter, TStateMachine>(ref TAwaiter awaiter, ref TStateMachine stateMachine)
        where TAwaiter : ICriticalNotifyCompletion
        where TStateMachine : IAsyncStateMachine =>
        awaiter.UnsafeOnCompleted(AsyncFrame<T, TStateMachine>.Suspend(ref stateMachine, ref _frame));
}

/// <summary>Like <see cref="PooledTaskBuilder{T}"/>, for a <see cref="ValueTask"/>.</summary>
public struct PooledTaskBuilder
{
    private PooledTaskBuilder<bool> _inner;

    public readonly ValueTask Task => _inner.Frame is { } frame ? new ValueTask(frame, frame.Token)
        : _inner.Task.IsCompletedSuccessfully ? default : new ValueTask(_inner.Task.AsTask());

    public static PooledTaskBuilder Create() => default;

    public readonly void Start<TStateMachine>(ref TStateMachine stateMachine)
        where TStateMachine : IAsyncStateMachine => _inner.Start(ref stateMachine);

    public readonly void SetStateMachine(IAsyncStateMachine stateMachine) => _inner.SetStateMachine(stateMachine);

    public void SetResult() => _inner.SetResult(true);

    public void SetException(Exception exception) => _inner.SetException(exception);

    public void AwaitOnCompleted<TAwaiter, TStateMachine>(ref TAwaiter awaiter, ref TStateMachine stateMachine)
        where TAwaiter : INotifyCompletion
        where TStateMachine : IAsyncStateMachine => _inner.AwaitOnCompleted(ref awaiter, ref stateMachine);

    public void AwaitUnsafeOnCompleted<TAwaiter, TStateMachine>(ref TAwaiter awaiter, ref TStateMachine stateMachine)
        where TAwaiter : ICriticalNotifyCompletion
        where TStateMachine : IAsyncStateMachine => _inner.AwaitUnsafeOnCompleted(ref awaiter, ref stateMachine);
}
