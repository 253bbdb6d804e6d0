using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Authorizes a transaction's operations and filters its results. Catalog records and sessions are authorized against their stored owner,
/// which the request may misstate or omit.
/// </summary>
/// <param name="services">The result of <see cref="IndexServices"/>.</param>
internal readonly struct TxnAuthorization(
    Authorizer authorizer, ClusterState state, Dictionary<(string Node, string Id), NodeService>? services,
    EscapeHatchAuthorization escapeHatches)
{
    private CatalogAuthorization Catalog => new(authorizer, state);

    /// <summary>Returns whether the operation is allowed. Reads are always allowed, and their results are filtered.</summary>
    public bool Allows(TxnOp op) => ReferenceEquals(authorizer, Authorizer.ManageAll) || MayRun(op);

    /// <summary>Returns the error for a denied operation, which names the missing permission.</summary>
    public string Explain(TxnOp op, ResolvedToken caller) => Denial.Evaluate(
        caller, (state, services, escapeHatches, op),
        static (recording, txn) => new TxnAuthorization(recording, txn.state, txn.services, txn.escapeHatches).Allows(txn.op));

    /// <summary>Returns the first write of each service instance in a transaction, or null if it writes none.</summary>
    public static Dictionary<(string Node, string Id), NodeService>? IndexServices(IReadOnlyList<TxnOp> ops)
    {
        Dictionary<(string Node, string Id), NodeService>? written = null;
        for (int i = 0; i < ops.Count; i++)
        {
            if (ops[i].Service is { Verb: not KvsOp.Get } write)
                (written ??= []).TryAdd((write.Node.ToUpperInvariant(), write.Service.Id), write.Service);
        }

        return written;
    }

    /// <summary>Filters out results that the caller may not read, including the results of writes.</summary>
    public static TxnResponse Shown(Authorizer authorizer, TxnResponse response)
    {
        if (response.Results is not { Count: > 0 } results || authorizer == Authorizer.ManageAll) return response;
        if (authorizer is { ReadsCatalog: true, ReadsKeys: true } && !HasChecks(results)) return response;
        return response with { Results = [.. from result in results where MayRead(authorizer, result) select Hide(authorizer, result)] };
    }

    private static bool HasChecks(IReadOnlyList<TxnResult> results) => results.Any(static result => result.Check is not null);

    private static TxnResult Hide(Authorizer authorizer, TxnResult result) =>
        result.Check is { } check && !CheckCredentials.MayWrite(authorizer, check)
            ? result with { Check = CheckCredentials.Hide(check) } : result;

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
        { Node: { Verb: not KvsOp.Get } node } => MayRun(node),
        { Service: { Verb: not KvsOp.Get } service } => MayRun(service),
        { Check: { Verb: not KvsOp.Get } check } => MayRun(check),
        { Session: { } session } => MayRun(session),
        _ => true,
    };

    private bool MayRun(TxnKvOp kv) => kv.Verb switch
    {
        KvsOp.Get or KvsOp.GetOrEmpty or KvsOp.GetTree => true,
        KvsOp.CheckIndex or KvsOp.CheckSession => authorizer.MayReadKey(kv.DirEnt.Key),
        KvsOp.DeleteTree => authorizer.MayWriteKeys(kv.DirEnt.Key),
        _ => authorizer.MayWriteKey(kv.DirEnt.Key),
    };

    private bool MayRun(TxnNodeOp op) =>
        Catalog.MayWriteNode(op.Node.Name) && (IsDelete(op.Verb) || Catalog.MayTakeNodeId(op.Node.Id, op.Node.Name));

    private bool MayRun(TxnServiceOp op) => IsDelete(op.Verb) && state.NodeService(op.Node, op.Service.Id) is { } stored
        ? authorizer.MayWrite(AccessResource.Service, stored.Service)
        : Catalog.MayWriteService(op.Node, op.Service)
            && (IsDelete(op.Verb) || escapeHatches.Allows(authorizer, op.Node, op.Service, state));

    private bool MayRun(TxnCheckOp op)
    {
        HealthCheck check = op.Check;
        HealthCheck? stored = state.NodeCheck(check.Node, check.CheckId);
        if (stored is not null && !Catalog.MayWriteCheck(stored)) return false;
        if (stored is not null && IsDelete(op.Verb)) return true;
        return Catalog.MayWriteCheck(FindWrittenService(check) is { } written ? check with { ServiceName = written.Service } : check);
    }

    /// <summary>Deleting an unknown session fails, so the node in the request only decides which error the caller gets.</summary>
    private bool MayRun(TxnSessionOp op) =>
        authorizer.MayWrite(AccessResource.Session, (state.Session(op.Session.Id, watches: null).Value ?? op.Session).Node);

    /// <summary>Returns the check's service if this transaction writes it. That operation has its own ACL check.</summary>
    private NodeService? FindWrittenService(HealthCheck check) =>
        services?.GetValueOrDefault((check.Node.ToUpperInvariant(), check.ServiceId));

    private static bool IsDelete(string verb) => verb.StartsWith("delete", StringComparison.Ordinal);
}
