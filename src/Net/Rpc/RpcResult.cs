namespace Consul.Fast.Net.Rpc;

/// <summary>
/// The result of an RPC method: a value or an error message. Failures caused by the request or by the cluster's state are returned as
/// strings, never thrown, because they cross the wire as strings.
/// </summary>
public readonly struct RpcResult<T>
{
    private RpcResult(T value, QueryMeta meta, string? error)
    {
        Value = value;
        Meta = meta;
        Error = error;
    }

    /// <summary>The value; valid only if there is no error.</summary>
    public T Value { get; }

    /// <summary>The query metadata of a read, or the notices of a write.</summary>
    public QueryMeta Meta { get; }

    /// <summary>Null on success; otherwise the error, which reaches the caller unchanged.</summary>
    public string? Error { get; }

    public static implicit operator RpcResult<T>(T value) => Ok(value);

    public static RpcResult<T> Ok(T value, QueryMeta meta = default) => new(value, meta, null);

    public static RpcResult<T> Fail(string error, QueryMeta meta = default) => new(default!, meta, error);

    public RpcResult<T> With(WriteNotices notices) => new(Value, Meta with { Notices = notices }, Error);
}
