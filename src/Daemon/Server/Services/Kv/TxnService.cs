using System.Diagnostics;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// The <c>Txn</c> RPC endpoint. Per-operation errors are returned in the response. If validation fails, the transaction is not applied, so
/// errors that only applying it would find are not reported. Thread safe.
/// </summary>
internal sealed class TxnService(
    IServerContext server, BlockingQuery queries, CommandProposer commands, VirtualIpSwitch virtualIps,
    EscapeHatchAuthorization escapeHatches)
{
    private const string ApplyPrefix = "raft apply failed: ";

    private readonly IMetricSeries _applied = server.Metrics.Series(MetricKind.Sample, "txn.apply");
    private readonly IMetricSeries _read = server.Metrics.Series(MetricKind.Sample, "txn.read");

    public void AddTo(MethodTable table) => table
        .Serve(TxnMethods.Apply, ApplyAsync)
        .Serve(TxnMethods.Read, ReadAsync);

    private async ValueTask<RpcResult<TxnResponse>> ApplyAsync(TxnRequest request, ResolvedToken caller)
    {
        long start = Stopwatch.GetTimestamp();
        ProposalResult? first = null;
        if (Prepare(request.Ops, caller, out IReadOnlyList<TxnOp> ops) is { } errors)
        {
            // A lock delay that began after the first attempt does not change the result of a retry.
            if (!errors.Errors!.Any(static each => RpcErrors.IsPermissionDenied(each.What))) first = commands.FindResult(request);
            if (first is null) return RpcResult<TxnResponse>.Ok(errors);
        }

        TxnRequest prepared = request with { Ops = ops };
        using KvStoreQuota.Reservation space = first is null ? server.KvQuota.Reserve(prepared) : default;
        // A full store fails the request and not an operation, because clients take those errors for conflicts and retry immediately.
        if (space.Error is { } full && (first = commands.FindResult(request)) is null) return RpcResult<TxnResponse>.Fail(full);

        // Reads need no permission, so a transaction without writes must not reach the log.
        ProposalResult result = first ?? await (ops.Any(IsWrite)
            ? server.NodeSpellings.ProposeAsync(prepared, commands) : ReadConsistentAsync(ops));
        _applied.RecordSince(start);
        if (ProposalError.Describe(result) is { } error) return RpcResult<TxnResponse>.Fail(ApplyPrefix + error);
        if (result.Value is not TxnResponse response)
            throw new InvalidOperationException($"a transaction was applied with the result {result.Value ?? "null"}");
        if (response.Errors is null && ops.Any(WritesTransparentProxy)) await virtualIps.EnableOrWarnAsync();
        return RpcResult<TxnResponse>.Ok(TxnAuthorization.Shown(caller.Authorizer, response));
    }

    private async ValueTask<ProposalResult> ReadConsistentAsync(IReadOnlyList<TxnOp> ops) => await queries.Gate.ConfirmAsync() is { } error
        ? new ProposalResult(0, null, error) : new ProposalResult(0, server.Store.Current.ReadTxn(ops), null);

    private ValueTask<RpcResult<TxnResponse>> ReadAsync(TxnReadRequest request, ResolvedToken caller)
    {
        long start = Stopwatch.GetTimestamp();
        request.MinQueryIndex = 0;
        TxnResponse? errors = Prepare(request.Ops, caller, out IReadOnlyList<TxnOp> ops) ?? FindReadOnlyErrors(request.Ops);
        return queries.RunAsync(
            request,
            (Ops: ops, Errors: errors, Caller: caller),
            static (state, a, _) => Filter(a.Errors ?? state.ReadTxn(a.Ops), a.Caller))
            .MeasuredAsync(_read, start);
    }

    private static QueryOutcome<TxnResponse> Filter(TxnResponse found, ResolvedToken caller)
    {
        TxnResponse shown = TxnAuthorization.Shown(caller.Authorizer, found);
        return new(1, shown) { FilteredByAcls = shown.Results?.Count < found.Results?.Count && !caller.IsAnonymous };
    }

    /// <summary>Returns errors for the write operations in a read-only transaction, or null if all operations are reads.</summary>
    private static TxnResponse? FindReadOnlyErrors(IReadOnlyList<TxnOp> ops)
    {
        List<TxnError>? errors = null;
        for (int i = 0; i < ops.Count; i++)
        {
            if (!IsWrite(ops[i])) continue;
            string error = IsDelete(ops[i]) ? "cannot delete in read-only transaction"
                : Inserting(ops[i]) + "cannot insert in read-only transaction";
            (errors ??= []).Add(new TxnError(i, error));
        }

        return errors is null ? null : new TxnResponse(null, errors);
    }

    private static string GetVerb(TxnOp op) => op.Kv?.Verb ?? op.Node?.Verb ?? op.Service?.Verb ?? op.Check?.Verb ?? op.Session?.Verb ?? "";

    private static bool IsDelete(TxnOp op) => GetVerb(op).StartsWith("delete", StringComparison.Ordinal);

    private static bool IsWrite(TxnOp op) => IsDelete(op) || GetVerb(op) is KvsOp.Set or KvsOp.Cas or KvsOp.Lock or KvsOp.Unlock;

    private static bool WritesTransparentProxy(TxnOp op) =>
        op.Service is { Verb: KvsOp.Set or KvsOp.Cas } write && VirtualIpSwitch.IsNeededBy(write.Service);

    private static string Inserting(TxnOp op) => op switch
    {
        { Kv: not null } => "failed inserting kvs entry: ",
        { Node: not null } => "failed inserting node: ",
        { Service: not null } => "failed inserting service: ",
        { Check: not null } => "failed inserting check: ",
        _ => "",
    };

    /// <summary>Validates the operations and normalizes them for the Raft log.</summary>
    /// <returns>The errors found before any operation runs, or null if there are none.</returns>
    private TxnResponse? Prepare(IReadOnlyList<TxnOp> ops, ResolvedToken caller, out IReadOnlyList<TxnOp> prepared)
    {
        TxnAuthorization authorization = new(caller.Authorizer, server.Store.Current, TxnAuthorization.IndexServices(ops), escapeHatches);
        List<TxnError>? errors = null;
        var all = new TxnOp[ops.Count];
        for (int i = 0; i < all.Length; i++)
        {
            all[i] = ops[i];
            string? error = Prepare(ref all[i]);
            if (error is null && !authorization.Allows(all[i]))
                error = server.Config.ApiVersion.ExplainsDenialsInBody
                    ? authorization.Explain(all[i], caller)
                    : AccessErrors.PermissionDenied;
            if (all[i].Check is { Verb: KvsOp.Set or KvsOp.Cas } write) error ??= CheckCredentials.CheckWrite(write.Check);
            if (error is not null) (errors ??= []).Add(new TxnError(i, error));
        }

        prepared = all;
        return errors is null ? null : new TxnResponse(null, errors);
    }

    /// <summary>Validates and normalizes one operation before it is proposed. Catalog reads are left unchanged.</summary>
    private string? Prepare(ref TxnOp op)
    {
        // Only a leader has ever logged these operations, for replication. No permission applies to them.
        if (op.Intention is not null) return "intentions cannot be changed in a transaction";
        if (op.Kv is { } kv)
        {
            if (kv.DirEnt.Expiry is not null) op = op with { Kv = kv with { DirEnt = KvTtl.Stamp(kv.DirEnt, server.Time) } };
            return Check(kv);
        }

        if (op.Node is { Verb: not KvsOp.Get } node)
        {
            if (server.Config.ApiVersion.KeepsOmittedLocality)
                op = op with { Node = node with { Node = RegistrationRules.KeepLocality(node.Node, server.Store.Current) } };
            return RegistrationRules.CheckNode(node.Node.Name, node.Node.Id);
        }

        if (op.Service is { Verb: not KvsOp.Get } service)
        {
            NodeService completed = service.Service;
            if (RegistrationRules.Prepare(ref completed) is { } error) return error;
            op = op with { Service = service with { Service = completed } };
        }

        if (op.Check is { Verb: not KvsOp.Get } check)
            op = op with { Check = check with { Check = RegistrationRules.Complete(check.Check, check.Check.Node) } };
        return null;
    }

    private string? Check(TxnKvOp kv)
    {
        if (KvsService.Check(server.Store, kv.Verb, kv.DirEnt) is { } error) return error;
        if (!KvsService.IsDelayed(server.Store, kv.Verb, kv.DirEnt)) return null;
        return $"failed to lock key {GoText.Quote(Encoding.UTF8.GetString(kv.DirEnt.Key))} due to lock delay";
    }
}
