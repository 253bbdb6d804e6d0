using System.Net;
using System.Runtime.CompilerServices;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Net.Rpc;

/// <summary>The handler of a typed RPC method.</summary>
/// <param name="cancellation">Cancelled on server shutdown, and when the caller abandons an RPC that blocks.</param>
public delegate ValueTask<RpcResult<TReply>> RpcHandler<in TRequest, TReply>(TRequest request, CancellationToken cancellation);

/// <summary>
/// An RPC method with a typed request and reply, defined by its name, codecs and handler. Does not allocate for a small RPC whose handler
/// completes synchronously.
/// </summary>
public sealed class RpcMethod<TRequest, TReply> : RpcMethod
{
    private readonly RpcDecoder<TRequest> _decode;
    private readonly RpcHandler<TRequest, TReply> _handle;
    private readonly RpcEncoder<RpcResult<TReply>> _encode;
    private readonly Func<RpcCall, TRequest, ValueTask> _serve;

    /// <param name="name"><c>Service.Method</c>.</param>
    /// <param name="decode">Reads the request.</param>
    /// <param name="handle">Handles the request.</param>
    /// <param name="encode">Writes a successful reply, with its metadata if any.</param>
    public RpcMethod(
        string name,
        RpcScheduling scheduling,
        RpcDecoder<TRequest> decode,
        RpcHandler<TRequest, TReply> handle,
        RpcEncoder<RpcResult<TReply>> encode)
        : base(name, scheduling)
    {
        _decode = decode;
        _handle = handle;
        _encode = encode;
        _serve = ServeAsync;
    }

    /// <summary>Null if all RPCs run immediately.</summary>
    public IRpcAdmission<TRequest>? Admission { get; init; }

    /// <summary>Receives each decoded request with its caller's address, before it is served. Null for none.</summary>
    public Action<TRequest, IPAddress>? Inspect { get; init; }

    /// <summary>Selects the requests that block, and therefore end when their caller leaves. Null for none.</summary>
    public Func<TRequest, bool>? Blocks { get; init; }

    /// <summary>Whether the handler receives <see cref="RpcCall.CallerLeft"/> for a request that does not block.</summary>
    public bool WatchesCaller { get; init; }

    public override ValueTask InvokeAsync(RpcCall call)
    {
        ArgumentNullException.ThrowIfNull(call);
        if (!TryDecode(call, out TRequest request)) return default;
        Inspect?.Invoke(request, call.Remote.Address);
        return Admission is { } admission && admission.MustQueue(request)
            ? admission.QueueAsync(call, request, _serve) : ServeAsync(call, request);
    }

    private ValueTask ServeAsync(RpcCall call, TRequest request)
    {
        CancellationToken cancellation =
            Blocks?.Invoke(request) == true ? call.Abandoned : WatchesCaller ? call.CallerLeft : call.Cancellation;
        ValueTask<RpcResult<TReply>> running = _handle(request, cancellation);
        if (!running.IsCompletedSuccessfully) return SendReplyLaterAsync(call, request, running);
        SendReply(call, request, running.Result);
        return default;
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private async ValueTask SendReplyLaterAsync(RpcCall call, TRequest request, ValueTask<RpcResult<TReply>> running) =>
        SendReply(call, request, await running.ConfigureAwait(false));

    private bool TryDecode(RpcCall call, out TRequest request)
    {
        var reader = new MsgPackReader(call.Body.Span);
        request = _decode(ref reader);
        if (reader.Failed)
        {
            call.RejectBody();
            return false;
        }

        // The decoded request does not reference the input, and a blocking query should not hold a buffer for minutes.
        call.ReleaseBody();
        return true;
    }

    private void SendReply(RpcCall call, TRequest request, RpcResult<TReply> result)
    {
        if (call.IsAbandoned) call.Abandon();
        else if (result.Error is null) call.Succeed(_encode, result, result.Meta.Notices);
        else call.Fail(result.Error);
        if (Admission is { } admission && call.ReplyBytes is > 0 and long bytes) admission.OnReplied(request, bytes);
    }
}
