using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>Txn</c> RPC service.</summary>
internal static class TxnMethods
{
    public static readonly ServiceMethod<TxnRequest, TxnResponse> Apply = new(
        "Txn.Apply", MethodRoute.Write, RpcScheduling.ThreadPool,
        TxnRequestCodec.Write, PeerProbes.ReadTxn, ReplyForm.Plain(TxnResponseCodec.Write, TxnResponseCodec.Read))
    {
        Access = new("by operation") { IsByService = true },
        Check = static request => request.NamesPeer ? Unsupported.Peering : null,
    };

    /// <summary>Runs a read-only transaction. Never blocks.</summary>
    public static readonly ServiceMethod<TxnReadRequest, TxnResponse> Read = new(
        "Txn.Read", MethodRoute.Read, RpcScheduling.ThreadPool,
        TxnReadRequestCodec.Write, PeerProbes.ReadReadOnlyTxn, TxnResponseCodec.WriteReply, TxnResponseCodec.ReadReply)
    {
        Access = new("by operation") { IsByService = true },
    };
}
