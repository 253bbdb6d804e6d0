using Microsoft.Extensions.ObjectPool;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// The client-side descriptor of an RPC method, which also pools its pending-call objects. Keep one per method in a static field.
/// </summary>
public sealed class RpcMethodCall<TRequest, TReply>
{
    /// <summary>Maximum number of pooled call objects. Concurrency exceeds this only in bursts.</summary>
    private const int RetainedMax = 256;

    private readonly DefaultObjectPool<RpcPendingCall<TRequest, TReply>> _calls;

    /// <param name="name"><c>Service.Method</c>.</param>
    /// <param name="encode">Writes the request.</param>
    /// <param name="decode">Reads the reply.</param>
    public RpcMethodCall(string name, RpcEncoder<TRequest> encode, RpcDecoder<TReply> decode)
    {
        Encoded = new RpcName(name);
        Encode = encode;
        Decode = decode;
        _calls = new DefaultObjectPool<RpcPendingCall<TRequest, TReply>>(new Policy(this), RetainedMax);
    }

    public string Name => Encoded.Text;

    public RpcEncoder<TRequest> Encode { get; }

    public RpcDecoder<TReply> Decode { get; }

    /// <summary>Attaches the notices of a response header to the reply; null to discard them.</summary>
    public Func<TReply, WriteNotices, TReply>? AddNotices { get; init; }

    /// <summary>
    /// Returns a token that fires when a request's original caller has left. The RPC's stream is then half-closed, which cancels the
    /// server's <see cref="RpcCall.CallerLeft"/>, and the RPC still receives its reply. Null if no request has such a token.
    /// </summary>
    public Func<TRequest, CancellationToken>? GetCallerLeft { get; init; }

    /// <summary>Selects the requests that may be sent again if there is no memory for their reply. Null if there are none.</summary>
    public Func<TRequest, bool>? MayResend { get; init; }

    /// <summary>
    /// Selects the RPCs whose reply may exceed the <see cref="ReplyBudget"/> while the memory is free. For replication, which would stop
    /// permanently if its source cannot send pages.
    /// </summary>
    public Func<TRequest, bool>? MayUseFreeMemory { get; init; }

    /// <summary>Returns the request to send again, so that a blocking query does not wait twice. Null to send it unchanged.</summary>
    public Func<TRequest, TRequest>? PrepareResend { get; init; }

    internal RpcName Encoded { get; }

    internal RpcPendingCall<TRequest, TReply> Rent(TRequest request)
    {
        RpcPendingCall<TRequest, TReply> call = _calls.Get();
        call.Begin(request);
        return call;
    }

    internal void Return(RpcPendingCall<TRequest, TReply> call) => _calls.Return(call);

    private sealed class Policy(RpcMethodCall<TRequest, TReply> method) : PooledObjectPolicy<RpcPendingCall<TRequest, TReply>>
    {
        public override RpcPendingCall<TRequest, TReply> Create() => new(method);

        public override bool Return(RpcPendingCall<TRequest, TReply> obj) => true;
    }
}
