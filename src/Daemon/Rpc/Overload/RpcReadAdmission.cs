namespace Consul.Fast.Daemon.Rpc.Overload;

/// <summary>Queues the expensive reads that other agents send to one RPC method. Thread safe.</summary>
internal sealed class RpcReadAdmission<TRequest>(OverloadGuard guard) : IRpcAdmission<TRequest>
{
    private readonly ExpensiveReads _expensive = new();

    public bool MustQueue(TRequest request) =>
        request is QueryRequest read && _expensive.Contains(read, guard.Datacenter) && guard.IsEnabled;

    public async ValueTask QueueAsync(RpcCall call, TRequest request, Func<RpcCall, TRequest, ValueTask> serve)
    {
        var read = (QueryRequest)(object)request!;
        if (await guard.EnterAsync(new Requester(call.Remote.Address, read.Token), read) is not { } slot)
        {
            call.Fail(RpcErrors.ClientOverload);
            return;
        }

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

    public void OnReplied(TRequest request, long replyBytes)
    {
        if (request is QueryRequest read) _expensive.Record(read, replyBytes);
    }
}
