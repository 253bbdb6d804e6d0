using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Net.Tasks;

/// <summary>
/// The pooled state of one suspended call of an async method, and the source of its <see cref="ValueTask"/>. Reading the result clears the
/// frame and returns it to its pool. Any later use of that task throws, because its token is outdated.
/// </summary>
internal abstract class AsyncFrame : IValueTaskSource
{
    protected AsyncFrame() => Resume = () =>
    {
        if (Context is { } context) ExecutionContext.Run(context, static frame => ((AsyncFrame)frame!).MoveNext(), this);
        else MoveNext();
    };

    /// <summary>Continues the method after an await.</summary>
    public Action Resume { get; }

    public abstract short Token { get; }

    protected ExecutionContext? Context { get; set; }

    public abstract void GetResult(short token);

    public abstract ValueTaskSourceStatus GetStatus(short token);

    public abstract void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags);

    protected abstract void MoveNext();
}

/// <inheritdoc cref="AsyncFrame"/>
internal abstract class AsyncFrame<T> : AsyncFrame, IValueTaskSource<T>
{
    private ManualResetValueTaskSourceCore<T> _core;

    public override short Token => _core.Version;

    public void SetResult(T result) => _core.SetResult(result);

    public void SetException(Exception exception) => _core.SetException(exception);

    public override void GetResult(short token) => TakeResult(token);

    T IValueTaskSource<T>.GetResult(short token) => TakeResult(token);

    public override ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    public override void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);

    /// <summary>Clears the method's arguments and variables, and returns the frame to its pool.</summary>
    protected abstract void Release();

    private T TakeResult(short token)
    {
        // A premature or repeated read must not release a frame that is in use.
        if (_core.GetStatus(token) == ValueTaskSourceStatus.Pending) throw new InvalidOperationException("The task has not completed.");
        try
        {
            return _core.GetResult(token);
        }
        finally
        {
            _core.Reset();
            Context = null;
            Release();
        }
    }
}

/// <inheritdoc cref="AsyncFrame"/>
internal sealed class AsyncFrame<T, TStateMachine> : AsyncFrame<T>
    where TStateMachine : IAsyncStateMachine
{
    private const int RetainedMax = 8;

    private static readonly FreeList<AsyncFrame> s_free = new(RetainedMax);

    private TStateMachine _stateMachine = default!;

    /// <summary>Prepares a call for an await, and moves it into a frame at the first one. Returns the continuation.</summary>
    /// <param name="frame">The field of the call's builder, which is a part of the state machine.</param>
    public static Action Suspend(ref TStateMachine stateMachine, ref AsyncFrame<T>? frame)
    {
        var own = (AsyncFrame<T, TStateMachine>?)frame;
        if (own is null)
        {
            // The field is set first, so that the copy has it too.
            frame = own = s_free.TryTake(out AsyncFrame? free) ? (AsyncFrame<T, TStateMachine>)free : new();
            own._stateMachine = stateMachine;
        }

        own.Context = ExecutionContext.Capture();
        return own.Resume;
    }

    protected override void MoveNext() => _stateMachine.MoveNext();

    protected override void Release()
    {
        _stateMachine = default!;
        s_free.Return(this);
    }
}
