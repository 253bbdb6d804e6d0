using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Makes a read conditional only if the previous result for its target was large. A hash collision or a race only selects the more
/// expensive kind of read. Thread safe.
/// </summary>
internal sealed class LargeResultReads<TRequest, TReply>(
    LargeResultRule<TRequest, TReply> rule, Func<TRequest, ValueTask<RpcResult<TReply>>> ordinary,
    Func<TRequest, ValueTask<RpcResult<TReply>>> conditional)
{
    private const int Slots = 4096;

    private readonly int[] _largeTargets = new int[Slots];

    public ValueTask<RpcResult<TReply>> CallAsync(TRequest request) =>
        request is QueryRequest { MinQueryIndex: > 0 } ? ordinary(request) : ReadAsync(request);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RpcResult<TReply>> ReadAsync(TRequest request)
    {
        int hash = rule.HashTarget(request);
        int slot = hash & (Slots - 1);
        bool wasLarge = _largeTargets[slot] == hash;
        RpcResult<TReply> result = await (wasLarge ? conditional : ordinary)(request);
        if (result.Error is null && rule.IsLarge(result.Value) != wasLarge) _largeTargets[slot] = wasLarge ? ~hash : hash;
        return result;
    }
}
