using Consul.Fast.Daemon.Rpc.Overload.Core;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc.Overload;

/// <summary>
/// Queues the expensive requests that other agents send to one RPC method, and times the other requests during a backlog. Thread safe.
/// </summary>
internal sealed class RpcAdmission<TRequest>(OverloadGuard guard, Func<TRequest, string, RequestCost?> predictWrite)
    : IRpcAdmission<TRequest>
{
    private readonly ExpensiveReads _expensive = new();

    public bool MustQueue(TRequest request) =>
        guard.IsEnabled && request is IDatacenterRequest routed && (Predict(request) is not null || guard.MustTime(routed));

    public async ValueTask QueueAsync(RpcCall call, TRequest request, Func<RpcCall, TRequest, ValueTask> serve)
    {
        var routed = (IDatacenterRequest)request!;
        var requester = new Requester(call.Remote.Address, routed.Token);
        if (Predict(request) is not { } cost)
        {
            OverloadGuard.Timing? timing = guard.StartTiming(requester, routed);
            await serve(call, request);
            if (call.ReplyBytes > 0) timing?.Stop();
            return;
        }

        if (await guard.EnterAsync(requester, cost) is not { } permit)
        {
            call.Fail(RpcErrors.ClientOverload);
            return;
        }

        if (request is QueryRequest read) read.WasQueued = permit.IsBehindOthers;
        try
        {
            if (call.IsAbandoned)
            {
                call.Abandon();
                return;
            }

            ValueTask serving = serve(call, request);
            if (!serving.IsCompleted) permit.Pause();
            await serving;
        }
        finally
        {
            permit.Release(hasSucceeded: call.ReplyBytes > 0);
        }
    }

    public void OnReplied(TRequest request, long replyBytes)
    {
        if (request is QueryRequest read && read.HasRepeatableCost()) _expensive.Record(read, replyBytes);
    }

    private RequestCost? Predict(TRequest request) =>
        request is QueryRequest read ? _expensive.Predict(read, guard.Datacenter) : predictWrite(request, guard.Datacenter);
}
