using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>Txn</c> RPC service.</summary>
internal static class TxnMethods
{
    private const string NamesPeer = "cannot run transactions with PeerName in them";

    public static readonly WriteMethod<TxnRequest, TxnResponse> Apply = new(
        "Txn.Apply", RpcScheduling.ThreadPool,
        TxnRequestCodec.Write, TxnRequestCodec.Read, ReplyForm.Plain(TxnResponseCodec.Write, TxnResponseCodec.Read))
    {
        Access = new("by operation") { IsByService = true },
        Check = static request => request.NamesPeer ? NamesPeer : null,
        Audit = AuditTransaction,
        MeasureValues = MeasureValues,
    };

    /// <summary>Runs a read-only transaction. Never blocks.</summary>
    public static readonly ServiceMethod<TxnReadRequest, TxnResponse> Read = new(
        "Txn.Read", MethodRoute.Read, RpcScheduling.ThreadPool,
        TxnReadRequestCodec.Write, TxnReadRequestCodec.Read, TxnResponseCodec.WriteReply, TxnResponseCodec.ReadReply)
    {
        Access = new("by operation") { IsByService = true },
        Check = static request => request.Ops.Any(static op => op is { PeerName.Length: > 0 }) ? NamesPeer : null,
    };

    private static long MeasureValues(TxnRequest request)
    {
        long bytes = 0;
        for (int i = 0; i < request.Ops.Count; i++) bytes += request.Ops[i].Kv?.DirEnt.Value?.Length ?? 0;
        return bytes;
    }

    private static void AuditTransaction(AuditEvent log, TxnRequest request, TxnResponse? response)
    {
        foreach (TxnOp op in request.Ops)
        {
            if (op?.Kv is { } kv && IsChange(kv.Verb)) log.AddKey(kv.Verb, kv.DirEnt);
            if (op?.Node is { } node && IsChange(node.Verb)) log.Add(node.Verb, "node", AuditObjects.Or(node.Node?.Name, node.Node?.Id));
            if (op?.Service is { } service && IsChange(service.Verb)) log.AddService(service.Verb, service.Service, service.Node);
            if (op?.Check is { } check && IsChange(check.Verb)) log.AddCheck(check.Verb, check.Check, "");
            if (op?.Session is { } session) log.Add(session.Verb, "session", AuditObjects.Shorten(session.Session?.Id));
            if (op?.Intention is { } intention) log.AddIntention(intention);
        }

        if (response?.Errors is { Count: > 0 } errors)
            log.Outcome = errors.Any(static error => RpcErrors.IsAclDenied(error.What)) ? AuditOutcome.Denied : AuditOutcome.Conflict;
    }

    private static bool IsChange(string verb) =>
        verb is not (KvsOp.Get or KvsOp.GetTree or KvsOp.GetOrEmpty or KvsOp.CheckIndex or KvsOp.CheckSession or KvsOp.CheckNotExists);
}
