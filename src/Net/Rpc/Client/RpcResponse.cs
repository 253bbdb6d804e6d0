namespace Consul.Fast.Net.Rpc;

/// <summary>The outcome of an RPC.</summary>
public enum RpcOutcome
{
    /// <summary>The server replied with a value.</summary>
    Success,

    /// <summary>The server replied with an error.</summary>
    Rejected,

    /// <summary>The connection or stream failed, or the reply was malformed. The server may or may not have run the RPC.</summary>
    Broken,

    /// <summary>No connection or stream was available. The server never received the RPC.</summary>
    NotSent,

    /// <summary>The caller cancelled the RPC. The server may or may not have run it.</summary>
    Canceled,
}

/// <summary>The client-side result of an RPC.</summary>
public readonly struct RpcResponse<T>
{
    internal RpcResponse(RpcOutcome outcome, T value, string? error)
    {
        Outcome = outcome;
        Value = value;
        Error = error;
    }

    public RpcOutcome Outcome { get; }

    /// <summary>The reply; the default value unless the RPC succeeded.</summary>
    public T Value { get; }

    /// <summary>
    /// Null on success. Otherwise the error with the prefixes that Consul's connection pool adds, ready to be passed on to the original
    /// caller.
    /// </summary>
    public string? Error { get; }

    /// <summary>Whether the connection broke after the server had announced its stop.</summary>
    public bool IsPlannedStop { get; internal init; }

    public bool IsSuccess => Outcome == RpcOutcome.Success;
}
