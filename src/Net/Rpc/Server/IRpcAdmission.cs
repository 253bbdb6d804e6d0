namespace Consul.Fast.Net.Rpc;

/// <summary>Decides when the RPCs of one method run, after they have been decoded. Thread safe.</summary>
public interface IRpcAdmission<TRequest>
{
    /// <summary>Returns false if the RPC runs immediately. Called for every RPC, so it must be cheap.</summary>
    bool MustQueue(TRequest request);

    /// <summary>Calls <paramref name="serve"/> when it is the RPC's turn, or ends the RPC itself.</summary>
    ValueTask QueueAsync(RpcCall call, TRequest request, Func<RpcCall, TRequest, ValueTask> serve);

    /// <summary>Reports the size of a successful reply.</summary>
    void OnReplied(TRequest request, long replyBytes);
}
