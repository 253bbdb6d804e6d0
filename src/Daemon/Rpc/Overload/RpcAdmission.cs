using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc.Overload;

/// <summary>Queues the expensive requests that other agents send to one RPC method. Thread safe.</summary>
internal sealed class RpcAdmission<TRequest>(OverloadGuard guard) : IRpcAdmission<TRequest>
{
    private readonly ExpensiveReads _expensive = new();

    public bool MustQueue(TRequest request) => guard.IsEnabled && request switch
    {
        QueryRequest read => _expensive.Contains(read, guard.Datacenter),
        IDatacenterRequest write => ExpensiveWrites.Contains(write, guard.Datacenter),
        _ => false,
    };

    public async ValueTask QueueAsync(RpcCall call, TRequest request, Func<RpcCall, TRequest, ValueTask> serve)
    {
        if (await guard.EnterAsync(new Requester(call.Remote.Address, ((IDatacenterRequest)request!).Token)) is not { } slot)
        {
            call.Fail(RpcErrors.ClientOverload);
            return;
        }

        if (request is QueryRequest read) read.WasQueued = slot.HasWaited;
        try
        {
            if (call.IsAbandoned) call.Abandon();
            else await serve(call, request);
        }
        finally
        {
            slot.Release(hasSucceeded: call.ReplyBytes > 0);
        }
    }

    /// <summary>Records no blocking query, because the size of its reply does not show whether repeating it would block.</summary>
    public void OnReplied(TRequest request, long replyBytes)
    {
        if (request is QueryRequest { MinQueryIndex: 0 } read) _expensive.Record(read, replyBytes);
    }
}
