namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>A blocking query that is waiting for its result, while its exchange is reused for other requests.</summary>
internal abstract class ParkedQuery
{
    /// <summary>The timestamp at which the HTTP request started.</summary>
    public long Start { get; set; }

    public abstract void OnEnded(Action continuation);

    /// <summary>Stores the result of the completed fetch.</summary>
    public abstract void TakeResult();

    /// <summary>Returns whether both queries completed with the same result.</summary>
    public abstract bool HasResultOf(ParkedQuery other);

    /// <summary>Renders the result of the completed fetch.</summary>
    public abstract ValueTask RespondAsync(HttpExchange exchange);
}

/// <inheritdoc cref="ParkedQuery"/>
internal sealed class ParkedQuery<TRequest, TReply>(
    BlockingRead<TRequest, TReply> read, TRequest request, ValueTask<RpcResult<TReply>> pending) : ParkedQuery
{
    private ValueTask<RpcResult<TReply>> _pending = pending;

    public override void OnEnded(Action continuation) => _pending.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(continuation);

    public override void TakeResult()
    {
        // A ValueTask's result can be read only once. An exception stays in the task until RespondAsync observes it.
        _pending = _pending.IsCompletedSuccessfully ? new ValueTask<RpcResult<TReply>>(_pending.Result) : _pending.Preserve();
    }

    public override bool HasResultOf(ParkedQuery other)
    {
        if (other is not ParkedQuery<TRequest, TReply> { _pending.IsCompletedSuccessfully: true } completed) return false;
        if (!_pending.IsCompletedSuccessfully) return false;
        (RpcResult<TReply> left, RpcResult<TReply> right) = (_pending.Result, completed._pending.Result);
        // A value type has no identity.
        bool isSame = typeof(TReply).IsValueType
            ? EqualityComparer<TReply>.Default.Equals(left.Value, right.Value) : ReferenceEquals(left.Value, right.Value);
        return isSame && left.Meta == right.Meta && left.Error == right.Error;
    }

    public override ValueTask RespondAsync(HttpExchange exchange) => read.RespondAsync(exchange, request, _pending);
}
