using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks.External;

/// <summary>
/// Writes a ledger's results in transactions. Each requires the group's lock and the versions of the checks that were read, so a former
/// holder changes nothing, and a deleted check stays deleted.
/// </summary>
internal sealed class ResultWriter(CheckLedger ledger, GroupLock groupLock, string datacenter, ExternalCheckContext context)
{
    /// <summary>With its guard and one deregistration per write, a transaction stays within the 64 operations of Consul's API.</summary>
    private const int BatchSize = 31;

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(250);

    private string? _loggedError;

    public async Task RunAsync(CancellationToken stop)
    {
        while (await context.Time.SleepAsync(s_interval, stop))
        {
            bool mayContinue = groupLock.HasSession;
            while (mayContinue && ledger.TakeWrites(BatchSize) is { Count: > 0 } writes) mayContinue = await WriteAsync(writes, stop);
        }
    }

    private static TxnOp[] CreateOps(CheckWrite write)
    {
        HealthCheck row = write.Row;
        if (!write.Deregisters) return [new() { Check = new TxnCheckOp(KvsOp.Cas, row) }];
        var service = new TxnServiceOp(KvsOp.Delete, row.Node, new NodeService { Id = row.ServiceId, Service = row.ServiceName });
        return [new() { Check = new TxnCheckOp(KvsOp.DeleteCas, row) }, new() { Service = service }];
    }

    /// <returns>False if the next batch would fail too.</returns>
    private async Task<bool> WriteAsync(IReadOnlyList<CheckWrite> writes, CancellationToken stop)
    {
        (TxnOp Op, CheckWrite Write)[] ops = [.. writes.SelectMany(CreateOps, static (write, op) => (op, write))];
        var request = new TxnRequest
        {
            Datacenter = datacenter,
            Token = context.Token(),
            Ops = [groupLock.CreateGuard(), .. ops.Select(static each => each.Op)],
        };
        RpcResult<TxnResponse> reply = await context.Services.CallAsync(TxnMethods.Apply, request).AsTask().WaitAsync(stop);
        IReadOnlyList<TxnError> errors = reply.Error is null ? reply.Value.Errors ?? [] : [];
        if ((reply.Error ?? errors.Where(static each => each.OpIndex == 0).Select(static each => each.What).FirstOrDefault()) is { } error)
        {
            ReportError(error);
            return false;
        }

        if (errors.Count == 0)
        {
            _loggedError = null;
            foreach (CheckWrite write in writes) Complete(write);
            return true;
        }

        // Any other error is a conflict with a newer registration, which the ledger is about to read.
        foreach (TxnError denial in errors.Where(static each => RpcErrors.IsPermissionDenied(each.What)))
        {
            ledger.MarkDenied(ops[denial.OpIndex - 1].Write);
            context.Metrics.IncrCounter("external_checks.write_errors");
        }

        foreach (CheckWrite write in writes.Except(errors.Select(each => ops[each.OpIndex - 1].Write))) ledger.Requeue(write);
        return true;
    }

    private void Complete(CheckWrite write)
    {
        ledger.Complete(write);
        context.Metrics.IncrCounter("external_checks.writes");
        HealthCheck row = write.Row;
        if (write.Deregisters) context.Logger.ExternalServiceDeregistered(row.Node, row.ServiceId, row.CheckId);
        else if (write.ChangesStatus) context.Logger.ExternalStatusChanged(row.Node, row.CheckId, row.Status, row.Output);
        else if (ExternalDefinition.IsRejection(row.Output)) context.Logger.ExternalCheckRejected(row.Node, row.CheckId, row.Output);
    }

    private void ReportError(string error)
    {
        context.Metrics.IncrCounter("external_checks.write_errors");
        if (error != _loggedError) context.Logger.ExternalWriteFailed(_loggedError = error);
    }
}
