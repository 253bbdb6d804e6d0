using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>Txn</c> RPC service.</summary>
internal static class TxnMethods
{
    public static readonly ServiceMethod<TxnRequest, TxnResponse> Apply = new(
        "Txn.Apply", MethodRoute.Write, RpcScheduling.ThreadPool,
        TxnRequestCodec.Write, TxnRequestCodec.Read, ReplyForm.Plain(TxnResponseCodec.Write, TxnResponseCodec.Read))
    {
        Access = new("by operation") { IsByService = true },
    };

    /// <summary>Runs a read-only transaction. Never blocks.</summary>
    public static readonly ServiceMethod<TxnReadRequest, TxnResponse> Read = new(
        "Txn.Read", MethodRoute.Read, RpcScheduling.ThreadPool,
        TxnReadRequestCodec.Write, TxnReadRequestCodec.Read, TxnResponseCodec.WriteReply, TxnResponseCodec.ReadReply)
    {
        Access = new("by operation") { IsByService = true },
    };
}
