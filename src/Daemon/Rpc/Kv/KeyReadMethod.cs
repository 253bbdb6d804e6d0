using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.ObjectPool;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>
/// The server handler for KVS.Get, the most frequent RPC. Request objects are pooled and the key points into the request body, so a
/// non-blocking read does not allocate.
/// </summary>
internal sealed class KeyReadMethod(string name, Func<KeyRequest, ValueTask<RpcResult<KvRow?>>> handle)
    : RpcMethod(name, RpcScheduling.Inline)
{
    /// <summary>The size of the request pool, which covers the concurrency of a busy server.</summary>
    private const int RetainedMax = 1024;

    private readonly DefaultObjectPool<KeyRequest> _requests = new(new DefaultPooledObjectPolicy<KeyRequest>(), RetainedMax);

    public override ValueTask InvokeAsync(RpcCall call)
    {
        KeyRequest request = _requests.Get();
        if (!KeyRequestReader.TryReadInto(call.Body, request))
        {
            call.RejectBody();
            return default;
        }

        request.Cancellation = request.MinQueryIndex > 0 ? call.Abandoned : call.Cancellation;
        if (request.MinQueryIndex > 0)
        {
            // A blocking query can take minutes, and must not hold the request buffer for that long.
            request.Key = request.Key.ToArray();
            call.ReleaseBody();
        }

        ValueTask<RpcResult<KvRow?>> running = handle(request);
        if (!running.IsCompletedSuccessfully) return SendReplyLaterAsync(call, request, running);
        SendReply(call, request, running.Result);
        return default;
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    private async ValueTask SendReplyLaterAsync(RpcCall call, KeyRequest request, ValueTask<RpcResult<KvRow?>> running) =>
        SendReply(call, request, await running);

    private void SendReply(RpcCall call, KeyRequest request, in RpcResult<KvRow?> result)
    {
        if (call.IsAbandoned) call.Abandon();
        else if (result.Error is { } error) call.Fail(error);
        else call.Succeed(KvsMethods.Get.WriteReply, result);
        // The key points into a buffer that returns to the connection when the RPC ends.
        request.Key = default;
        request.Cancellation = default;
        _requests.Return(request);
    }
}
