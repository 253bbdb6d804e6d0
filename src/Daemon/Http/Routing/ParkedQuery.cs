using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>The call of a blocking query, kept while its exchange serves others.</summary>
internal abstract class ParkedQuery(QueryRequest? request)
{
    /// <summary>Null for a wait of the agent's own.</summary>
    public QueryRequest? Request => request;

    /// <summary>Timestamp of when its HTTP request began.</summary>
    public long Start { get; set; }

    public abstract void OnEnded(Action continuation);

    /// <summary>Keeps the result for the handler, when the call has ended.</summary>
    public abstract void TakeResult();

    /// <summary>Whether both have ended with the same.</summary>
    public abstract bool HasResultOf(ParkedQuery other);
}

/// <inheritdoc cref="ParkedQuery"/>
/// <param name="isSame">Null where results are not compared.</param>
internal sealed class ParkedQuery<T>(QueryRequest? request, ValueTask<T> call, Func<T, T, bool>? isSame) : ParkedQuery(request)
{
    public ValueTask<T> Call => call;

    public override void OnEnded(Action continuation) => call.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(continuation);

    public override void TakeResult()
    {
        // A call gives its result only once; an exception is for the handler.
        if (call.IsCompletedSuccessfully) call = new ValueTask<T>(call.Result);
    }

    public override bool HasResultOf(ParkedQuery other) => isSame is not null && call.IsCompletedSuccessfully
        && other is ParkedQuery<T> { Call: { IsCompletedSuccessfully: true } its } && isSame(call.Result, its.Result);
}
