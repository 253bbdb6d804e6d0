using System.Text;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>
/// Replicates one key prefix for one term of leadership: compares a listing of the source with the local keys, page by page, and then
/// follows the source's changes. Only <see cref="Status"/> is thread safe.
/// </summary>
/// <remarks>
/// A delete in the source's change log is always replicated. A key that is merely absent from a listing is deleted only if the listing is
/// complete and not empty, and continues the history that the local keys came from; <see cref="KvReplicationMark"/> records that history.
/// Before each page, the changes up to that page's index are applied, so a comparison splits no transaction and hides no delete.
/// All reads are consistent, so a lagging server cannot serve them. Nothing is written while <see cref="Cycles"/> reports a cycle.
/// </remarks>
internal sealed class KvReplicator(
    KvReplicationRule rule, IServerContext server, CommandProposer commands, DatacenterCaller others, KvUpstreamTracer tracer,
    ILogger logger)
{
    public const string UnknownHistory = "the source is new, or was rebuilt or restored";
    public const string HiddenKeys = "the token cannot read all keys under the prefix";
    public const string EmptySource = "the source is empty";

    private const string TimedOut = KvUpstreamTracer.TimedOut;
    private const long UpToDate = long.MaxValue;

    /// <summary>
    /// Limits the average rate of the listings that repair local writes. The duration of a listing is no measure of its cost, because it
    /// includes any wait for a leader.
    /// </summary>
    private const double RepairBytesPerSecond = 1024 * 1024;

    private static readonly TimeSpan s_listingTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    /// <summary>How often a full listing is compared without a reason.</summary>
    private static readonly TimeSpan s_reconcileInterval = TimeSpan.FromMinutes(10);

    /// <summary>The interval while keys are retained, or after a local write may have been missed.</summary>
    private static readonly TimeSpan s_recheckInterval = TimeSpan.FromMinutes(1);

    private readonly string _name = $"kv:{rule.DestinationPrefix}";
    private readonly byte[] _prefix = Encoding.UTF8.GetBytes(rule.Prefix);
    private readonly KvDestination _destination = new(rule, server.Store, commands, server.KvQuota);
    private readonly KvReplicationMark _mark = new(rule, server.Store, commands);
    private readonly LogThrottle _localWriteLog = LogThrottle.OncePer(TimeSpan.FromSeconds(1), server.Time);

    private volatile KvReplicationStatus _status =
        new() { SourceDatacenter = rule.SourceDatacenter, Prefix = rule.Prefix, DestinationPrefix = rule.DestinationPrefix };

    private long _behindSince = server.Time.GetTimestamp();
    private long _reconciledAt;
    private TimeSpan _repairInterval;

    /// <summary>How long after the last comparison the next one is due.</summary>
    private TimeSpan _reconcileAfter;

    private string _lineage = "";

    /// <summary>The error with which the rule last stopped for a cycle.</summary>
    private string? _cycle;

    /// <summary>Where the changes resume. With index 0, some may have been missed, and only a new listing helps.</summary>
    private (ulong Index, string View) _cursor = (0, "");

    /// <summary>The listing in progress, or null.</summary>
    private KvCopy? _copy;

    private bool _isComparisonDue;

    /// <inheritdoc cref="KvChangesRequest.PageBytes"/>
    public long PageBytes { get; init; } = MemoryBudget.Process.RaftCatchUpBytes;

    /// <summary>How long a read waits for changes in the source. Local writes are noticed after each read.</summary>
    public TimeSpan WaitTime { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The shortest time between two listings that repair local writes.</summary>
    public TimeSpan RepairIntervalMin { get; init; } = TimeSpan.FromSeconds(1);

    public KvCycleWatch Cycles { get; } = new(rule, tracer, server.Time);

    public KvReplicationStatus Status => Volatile.Read(ref _behindSince) is not UpToDate and long since
        ? _status with { LagSeconds = Math.Round(server.Time.GetElapsedTime(since).TotalSeconds, 3) } : _status;

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken leading)
    {
        var loop = new QueryLoop(new BackoffPolicy(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8)), server.Time, leading);
        while (await loop.NextAsync())
        {
            ulong before = _cursor.Index;
            await ReplicateAsync(leading);
            // Don't back off on "No path to datacenter": the check is local, and the error is expected at startup.
            if (_status.Error.Length == 0 || RpcErrors.IsNoPathToDatacenter(_status.Error)) loop.ResetBackoff();
            if (_status.Error.Length > 0) loop.Fail();
            else loop.Pace(hasChanged: _cursor.Index != before);
        }
    }

    /// <summary>Runs one round: waits for changes in the source, applies them, and updates the status.</summary>
    public async Task ReplicateAsync(CancellationToken leading)
    {
        string? error;
        do error = await FollowAsync(leading);
        while (error is null && _copy is not null);
        leading.ThrowIfCancellationRequested();
        if (error is not null) FallBehind();
        if (error is not null && error != _status.Error) ReplicationLog.Failed(logger, _name, error);
        if (error is null && _status.InCycle) ReplicationLog.CycleResolved(logger, rule.DestinationPrefix);
        _status = _status with { Error = error ?? "", InCycle = error is not null && error == _cycle };
    }

    /// <summary>Reads and applies the next changes, or the next page of a listing.</summary>
    /// <returns>The error, or null.</returns>
    internal async ValueTask<string?> FollowAsync(CancellationToken leading)
    {
        // A rule that closes a cycle must stop before its first write.
        if (!Cycles.IsChecked && await Cycles.CheckAsync(leading) is { } untraced) return Explain(untraced);
        if (Cycles.Error is { } known) return await StopAsync(known);
        // The changes belong to a lineage only if the source reports that lineage both before and after it returns them.
        if (_cursor.Index == 0 && _copy is null && await ReadLineageAsync(leading) is { } unreadable) return unreadable;
        bool needsPage = _cursor.Index == 0 || _copy is not null || _isComparisonDue;
        RpcResult<KvChangeSet?> result = await ReadChangesAsync(needsPage ? (0, "") : _cursor, WaitTime, leading);
        if (result.Error is not null || result.Value is not { } changes) return result.Error;
        if (Cycles.Error is { } cycle) return await StopAsync(cycle);
        if (_copy is not null && _copy.View != changes.View)
        {
            Restart();
            return null;
        }

        if (changes.Resync && (!needsPage || changes.View != _cursor.View || changes.Index < _cursor.Index)) _cursor = (0, "");
        while (changes.Resync && _cursor.Index > 0 && _cursor.Index < changes.Index)
        {
            result = await ReadChangesAsync(_cursor, QueryRequest.NoWait, leading);
            if (result.Error is not null || result.Value is not { } earlier) return result.Error;
            // After a gap or a failed write, the listing still continues, and another one follows it.
            bool hasGap = earlier.Resync || earlier.Index <= _cursor.Index;
            string? unwritten = hasGap ? null : await ApplyAsync(earlier, changes.Index, leading);
            if (unwritten is not null) ReplicationLog.Failed(logger, _name, $"failed to write the keys: {unwritten}");
            if (hasGap || unwritten is not null) _cursor = (0, "");
        }

        if (await (changes.Resync ? ReconcileAsync(changes, leading) : ApplyAsync(changes, changes.Index, leading)) is { } error)
        {
            // Later commits may delete the keys that do not fit. A listing skips to that state.
            if (changes.Resync || KvLimits.IsStoreFull(error)) Restart();
            return $"failed to write the keys: {error}";
        }

        if (_copy is null && _cursor.Index > 0) EndRound(isCurrent: !changes.More && !changes.Behind);
        return null;
    }

    /// <summary>Reads the changes after a position, or for index 0 the next page. The result is null if the lineage has changed.</summary>
    private async ValueTask<RpcResult<KvChangeSet?>> ReadChangesAsync(
        (ulong Index, string View) after, TimeSpan wait, CancellationToken leading)
    {
        string lineage = _lineage;
        var request = new KvChangesRequest { Key = _prefix, Recurse = true, View = after.View, PageBytes = PageBytes };
        (request.MinQueryIndex, request.MaxQueryTime, request.StartKey) = (after.Index, wait, _copy?.NextKey);
        RpcResult<KvChangeSet> result =
            await ReadAsync(KvsMethods.Changes, request, after.Index == 0 ? s_listingTimeout : s_timeout, leading);
        if (result.Error is { } failed)
        {
            // A listing gets more time if it is requested. Unlike a commit, it can also be split.
            if (after.Index > 0 && (failed == TimedOut || ReplyBudget.IsExcess(failed))) _cursor = (0, "");
            return RpcResult<KvChangeSet?>.Fail(failed);
        }

        if (!result.Value.IsEmpty) FallBehind();
        return await ReadLineageAsync(leading) is { } unconfirmed
            ? RpcResult<KvChangeSet?>.Fail(unconfirmed) : RpcResult<KvChangeSet?>.Ok(_lineage == lineage ? result.Value : null);
    }

    /// <summary>Makes the next read request the first page of a listing.</summary>
    private void Restart() => (_cursor, _copy) = ((0, ""), null);

    /// <summary>Both sides accept writes during a cycle, so the mark is cleared, and keys that exist only here will be retained.</summary>
    private async ValueTask<string> StopAsync(string cycle)
    {
        Restart();
        _cycle = cycle;
        return await _mark.ClearAsync() is { } error ? $"failed to write the keys: {error}" : cycle;
    }

    /// <summary>Brings the next comparison forward if a replicated key was written locally.</summary>
    private void CheckLocalWrites()
    {
        bool isComplete = _destination.TryFindLocalWrite(out byte[]? key);
        if (isComplete && key is null) return;
        TimeSpan delay = key is null ? s_recheckInterval : _repairInterval > RepairIntervalMin ? _repairInterval : RepairIntervalMin;
        if (delay < _reconcileAfter) _reconcileAfter = delay;
        if (key is not null && _localWriteLog.ShouldLog())
            ReplicationLog.LocalWrite(logger, rule.DestinationPrefix, rule.SourceDatacenter, GoText.Quote(Encoding.UTF8.GetString(key)));
    }

    private void EndRound(bool isCurrent)
    {
        CheckLocalWrites();
        _status = _status with { ReplicatedIndex = _cursor.Index };
        if (isCurrent) Volatile.Write(ref _behindSince, UpToDate);
        _isComparisonDue = isCurrent && server.Time.GetElapsedTime(_reconciledAt) >= _reconcileAfter;
    }

    /// <summary>Applies the commits up to an index, and advances the cursor.</summary>
    private async ValueTask<string?> ApplyAsync(KvChangeSet changes, ulong lastIndex, CancellationToken leading)
    {
        KvCommit[] commits = [.. changes.Commits.TakeWhile(commit => commit.Index <= lastIndex)];
        // Advance the mark first, so that it always covers the local keys.
        if (commits is [.., var last] && _mark.Read(_lineage) is not null && await _mark.WriteAsync(_lineage, last.Index) is { } unmarked)
            return unmarked;
        List<TxnOp>[] transactions = [.. commits.Select(_destination.Translate)];
        if (await _destination.WriteAsync(transactions, leading) is { } error) return error;
        _copy?.Supersede(transactions.SelectMany(static ops => ops));
        _cursor = (Math.Min(changes.Index, lastIndex), changes.View);
        return null;
    }

    /// <summary>Applies the first or the next page of a listing.</summary>
    private async ValueTask<string?> ReconcileAsync(KvChangeSet page, CancellationToken leading)
    {
        if (_copy is null) _cursor = (page.Index, page.View);
        KvCopy copy = _copy ??= new KvCopy(page.View);
        KvDifference difference = _destination.Compare(page, copy.NextKey);
        copy.Add(page, difference);
        ulong? mark = _mark.Read(_lineage);
        if (mark > page.Index) mark = null;

        // While a local key may come from another history, there is no mark, so that later listings cannot delete that key either.
        bool isUnknown = mark is null && (copy.Deletes.Count > 0 || difference.HasLaterKeys);
        if (await (isUnknown ? _mark.ClearAsync() : _mark.WriteAsync(_lineage, Math.Max(mark ?? 0, copy.LatestIndex))) is { } unmarked)
            return unmarked;
        if (copy.NextKey.Length == 0) return await FinishAsync(copy, difference.Writes, isUnknown, leading);
        string? error = copy.StoreFullError ?? await _destination.WriteAsync([difference.Writes], leading);
        if (error is null || !KvLimits.IsStoreFull(error)) return error;
        (copy.StoreFullError, _cursor) = (error, (0, ""));
        return null;
    }

    /// <summary>Applies the writes of a listing's last page, and the deletes of all its pages.</summary>
    private async ValueTask<string?> FinishAsync(KvCopy copy, List<TxnOp> writes, bool isHistoryUnknown, CancellationToken leading)
    {
        _copy = null;
        List<TxnOp> deletes = [.. copy.Deletes];
        string reason = deletes.Count == 0 ? ""
            : isHistoryUnknown ? UnknownHistory
            : copy.View != IChangeSet.FullView ? HiddenKeys
            : copy.Listed == 0 ? EmptySource : "";
        int retained = reason.Length == 0 ? 0 : deletes.Count;
        if (retained == 0) writes.AddRange(deletes);
        if ((copy.StoreFullError ?? await _destination.WriteAsync([writes], leading)) is { } error)
        {
            // The deletes come last, but may free the space that the next attempt needs.
            return retained == 0 && KvLimits.IsStoreFull(error) ? await _destination.WriteAsync([deletes], leading) ?? error : error;
        }

        if (retained > 0 && retained != _status.RetainedKeys) ReplicationLog.KeysRetained(logger, rule.DestinationPrefix, retained, reason);
        _status = _status with { RetainedKeys = retained, RetainedReason = reason };
        (_reconciledAt, _reconcileAfter) = (server.Time.GetTimestamp(), retained > 0 ? s_recheckInterval : s_reconcileInterval);
        _repairInterval = TimeSpan.FromSeconds(copy.Bytes / RepairBytesPerSecond);
        return null;
    }

    /// <summary>Updates the source's lineage. The cursor and the listing are discarded if they belong to another lineage.</summary>
    private async ValueTask<string?> ReadLineageAsync(CancellationToken leading)
    {
        RpcResult<string> result = await ReadAsync(KvReplicationMethods.Lineage, new KeyRequest { Key = _prefix }, s_timeout, leading);
        if (result.Error is not null || result.Value == _lineage) return result.Error;
        _lineage = result.Value;
        Restart();
        return null;
    }

    private async ValueTask<RpcResult<TReply>> ReadAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, TRequest request, TimeSpan timeout, CancellationToken leading)
        where TRequest : QueryRequest
    {
        using var limit = new CancellationTokenSource(timeout, server.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(leading, limit.Token);
        request.Datacenter = rule.SourceDatacenter;
        request.Token = tracer.GetToken(rule);
        request.RequireConsistent = true;
        request.MayUseFreeMemory = true;
        request.Cancellation = either.Token;
        RpcResult<TReply> result = await others.CallAsync(method, request, rule.SourceDatacenter);
        return result.Error is not { } error ? result : RpcResult<TReply>.Fail(limit.IsCancellationRequested ? TimedOut : Explain(error));
    }

    private static string Explain(string error) =>
        RpcErrors.IsUnknownMethod(error) ? "a server in the source datacenter does not support KV replication; upgrade it"
        : RpcErrors.IsAclDenied(error) ? $"the token needs key:read on the prefix in the source datacenter: {error}" : error;

    private void FallBehind() => Interlocked.CompareExchange(ref _behindSince, server.Time.GetTimestamp(), UpToDate);
}
