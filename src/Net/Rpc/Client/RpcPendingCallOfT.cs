using System.Buffers;
using System.Threading.Tasks.Sources;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Net.Rpc;

/// <summary>A typed RPC in flight. The caller awaits this object directly, and reading the result returns it to the pool.</summary>
internal sealed class RpcPendingCall<TRequest, TReply>(RpcMethodCall<TRequest, TReply> method)
    : RpcPendingCall, IValueTaskSource<RpcResponse<TReply>>
{
    private ManualResetValueTaskSourceCore<RpcResponse<TReply>> _core;
    private TRequest _request = default!;
    private TReply _reply = default!;

    public override RpcName Name => method.Encoded;

    /// <summary>Must be awaited only once.</summary>
    public ValueTask<RpcResponse<TReply>> Task => new(this, _core.Version);

    public override bool MayResend => method.MayResend?.Invoke(_request) == true;

    public override bool MayUseFreeMemory => method.MayUseFreeMemory?.Invoke(_request) == true;

    protected override CancellationToken CallerLeft => method.GetCallerLeft?.Invoke(_request) ?? CancellationToken.None;

    public void Begin(TRequest request) => _request = request;

    public override void PrepareResend()
    {
        if (method.PrepareResend is { } prepare) _request = prepare(_request);
    }

    public override void WriteRequest(IBufferWriter<byte> output) => method.Encode(new MsgPackWriter(output), _request);

    public override bool TryTakeReply(ReadOnlySpan<byte> body, WriteNotices notices)
    {
        var reader = new MsgPackReader(body);
        _reply = method.Decode(ref reader);
        if (reader.Failed) _reply = default!;
        else if (notices != default && method.AddNotices is { } add) _reply = add(_reply, notices);
        return !reader.Failed;
    }

    public override void FailWithException(Exception exception) => _core.SetException(exception);

    public RpcResponse<TReply> GetResult(short token)
    {
        // If this throws because of an encoder bug, the object is not returned to the pool.
        RpcResponse<TReply> response = _core.GetResult(token);
        _core.Reset();
        _request = default!;
        _reply = default!;
        IsPlannedStop = false;
        method.Return(this);
        return response;
    }

    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);

    protected override void Complete() =>
        _core.SetResult(new RpcResponse<TReply>(Outcome, _reply, Error) { IsPlannedStop = IsPlannedStop });
}
