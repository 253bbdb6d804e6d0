using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Authorizes a transaction's operations and filters its results. Services and checks are authorized against their actual service or node,
/// which the request may misstate or omit.
/// </summary>
internal readonly struct TxnAuthorization(Authorizer authorizer, ClusterState state, IReadOnlyList<TxnOp> ops)
{
    /// <summary>Returns whether the operation is allowed. Reads are always allowed, and their results are filtered.</summary>
    public bool Allows(TxnOp op) => ReferenceEquals(authorizer, Authorizer.ManageAll) || MayRun(op);

    /// <summary>Returns the error for a denied operation, which names the missing permission.</summary>
    public string Explain(TxnOp op, ResolvedToken caller) => Denial.Evaluate(
        caller, (state, ops, op), static (recording, txn) => new TxnAuthorization(recording, txn.state, txn.ops).Allows(txn.op));

    /// <summary>Filters out results that the caller may not read, including the results of writes.</summary>
    public static TxnResponse Shown(Authorizer authorizer, TxnResponse response)
    {
        if (response.Results is not { Count: > 0 } results || (authorizer.ReadsCatalog && authorizer.ReadsKeys)) return response;
        return response with { Results = [.. results.Where(result => MayRead(authorizer, result))] };
    }

    private static bool MayRead(Authorizer authorizer, TxnResult result) => result switch
    {
        { Kv: { } entry } => authorizer.MayReadKey(entry.Key),
        { Node: { } node } => authorizer.MayRead(AccessResource.Node, node.Name),
        { Service: { } service } => authorizer.MayRead(AccessResource.Service, service.Service),
        { Check: { ServiceName.Length: > 0 } check } => authorizer.MayRead(AccessResource.Service, check.ServiceName),
        { Check: { } check } => authorizer.MayRead(AccessResource.Node, check.Node),
        _ => true,
    };

    private bool MayRun(TxnOp op) => op switch
    {
        { Kv: { } kv } => MayRun(kv),
        { Node: { Verb: not KvsOp.Get } node } => authorizer.MayWrite(AccessResource.Node, node.Node.Name),
        { Service: { Verb: not KvsOp.Get } service } => MayRun(service),
        { Check: { Verb: not KvsOp.Get } check } => MayRun(check),
        { Session: { } session } => authorizer.MayWrite(AccessResource.Session, session.Session.Node),
        _ => true,
    };

    private bool MayRun(TxnKvOp kv) => kv.Verb switch
    {
        KvsOp.Get or KvsOp.GetOrEmpty or KvsOp.GetTree => true,
        KvsOp.CheckIndex or KvsOp.CheckSession => authorizer.MayReadKey(kv.DirEnt.Key),
        KvsOp.DeleteTree => authorizer.MayWriteKeys(kv.DirEnt.Key),
        _ => authorizer.MayWriteKey(kv.DirEnt.Key),
    };

    private bool MayRun(TxnServiceOp op)
    {
        NodeService? stored = state.NodeService(op.Node, op.Service.Id);
        bool deletes = op.Verb.StartsWith("delete", StringComparison.Ordinal);
        return deletes && stored is not null
            ? authorizer.MayWrite(AccessResource.Service, stored.Service)
            : CatalogAuthorization.MayWrite(authorizer, op.Service, stored);
    }

    private bool MayRun(TxnCheckOp op)
    {
        HealthCheck check = op.Check;
        HealthCheck? stored = state.NodeCheck(check.Node, check.CheckId);
        if (stored is not null && !MayWrite(stored.Node, stored.ServiceId.Length == 0 ? null : stored.ServiceName)) return false;
        if (stored is not null && op.Verb.StartsWith("delete", StringComparison.Ordinal)) return true;
        return MayWrite(check.Node, check.ServiceId.Length == 0 ? null : GetName(check));
    }

    private bool MayWrite(string node, string? service) =>
        service is null ? authorizer.MayWrite(AccessResource.Node, node) : authorizer.MayWrite(AccessResource.Service, service);

    /// <summary>
    /// Returns the name of the check's service, from this transaction or the state store. If neither has the service, the check operation
    /// will fail.
    /// </summary>
    private string GetName(HealthCheck check)
    {
        foreach (TxnOp op in ops)
        {
            if (op.Service is { Verb: not KvsOp.Get } made && made.Service.Id == check.ServiceId
                && made.Node.Equals(check.Node, StringComparison.OrdinalIgnoreCase))
            {
                return made.Service.Service;
            }
        }

        return state.NodeService(check.Node, check.ServiceId)?.Service ?? check.ServiceName;
    }
}
