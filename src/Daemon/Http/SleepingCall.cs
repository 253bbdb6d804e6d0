using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Calls;

namespace Consul.Fast.Daemon.Http;

/// <summary>The call of a blocking query, kept while its exchange serves others. Awaiting it leaves the result for the handler.</summary>
internal abstract class SleepingCall(QueryRequest request) : INotifyCompletion
{
    public QueryRequest Request => request;

    /// <summary>Timestamp of when its HTTP request began.</summary>
    public long Start { get; set; }

    public abstract bool IsCompleted { get; }

    public SleepingCall GetAwaiter() => this;

    public abstract void OnCompleted(Action continuation);

    public abstract void GetResult();

    /// <summary>Whether both have ended with the same.</summary>
    public abstract bool HasResultOf(SleepingCall other);
}

/// <inheritdoc cref="SleepingCall"/>
/// <param name="isSame">Null where results are not compared.</param>
internal sealed class SleepingCall<T>(QueryRequest request, ValueTask<T> call, Func<T, T, bool>? isSame) : SleepingCall(request)
{
    public ValueTask<T> Call => call;

    public override bool IsCompleted => call.IsCompleted;

    public override void OnCompleted(Action continuation) => call.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(continuation);

    public override void GetResult()
    {
        // A call gives its result only once; an exception is for the handler.
        if (call.IsCompletedSuccessfully) call = new ValueTask<T>(call.Result);
    }

    public override bool HasResultOf(SleepingCall other) => isSame is not null && call.IsCompletedSuccessfully
        && other is SleepingCall<T> { Call: { IsCompletedSuccessfully: true } its } && isSame(call.Result, its.Result);
}
