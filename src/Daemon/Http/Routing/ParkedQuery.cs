using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>The pending RPC of a blocking query. It is retained while the query's exchange is reused for other requests.</summary>
internal abstract class ParkedQuery(QueryRequest? request)
{
    /// <summary>Null if the query waits on the agent's local state.</summary>
    public QueryRequest? Request => request;

    /// <summary>The timestamp at which the HTTP request started.</summary>
    public long Start { get; set; }

    public abstract void OnEnded(Action continuation);

    /// <summary>Stores the result of the completed RPC for the handler.</summary>
    public abstract void TakeResult();

    /// <summary>Returns whether both queries completed with the same result.</summary>
    public abstract bool HasResultOf(ParkedQuery other);
}

/// <inheritdoc cref="ParkedQuery"/>
/// <param name="isSame">Compares two results; null if results are never compared.</param>
internal sealed class ParkedQuery<T>(QueryRequest? request, ValueTask<T> call, Func<T, T, bool>? isSame) : ParkedQuery(request)
{
    public ValueTask<T> Call => call;

    public override void OnEnded(Action continuation) => call.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(continuation);

    public override void TakeResult()
    {
        // A ValueTask's result can be read only once. Exceptions are left for the handler.
        if (call.IsCompletedSuccessfully) call = new ValueTask<T>(call.Result);
    }

    public override bool HasResultOf(ParkedQuery other) => isSame is not null && call.IsCompletedSuccessfully
        && other is ParkedQuery<T> { Call: { IsCompletedSuccessfully: true } its } && isSame(call.Result, its.Result);
}
