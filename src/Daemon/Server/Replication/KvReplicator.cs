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

    /// <summary>Where the next read resumes. Index 0 requests a full listing.</summary>
    private (ulong Index, string View) _cursor = (0, "");

    /// <summary>The latest listing; null if there is none, or it was abandoned. While it is incomplete, the cursor's index is 0.</summary>
    private KvCopy? _copy;

    /// <inheritdoc cref="KvChangesRequest.PageBytes"/>
    public long PageBytes { get; init; } = MemoryBudget.Process.RaftCatchUpBytes;

    /// <summary>How long a read waits for changes in the source. Local writes are noticed after each read.</summary>
    public TimeSpan WaitTime { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The shortest time between two listings that repair local writes.</summary>
    public TimeSpan RepairIntervalMin { get; init; } = TimeSpan.FromSeconds(1);

    public KvCycleWatch Cycles { get; } = new(rule, tracer, server.Time);

    public KvReplicationStatus Status => Volatile.Read(ref _behindSince) is not UpToDate and long since
        ? _status with { LagSeconds = Math.Round(server.Time.GetElapsedTime(since).TotalSeconds, 3) } : _status;

    private KvCopy? UnfinishedCopy => _copy is { NextKey: not null } ? _copy : null;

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
        while (error is null && UnfinishedCopy is not null);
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
        if (_cursor.Index == 0 && UnfinishedCopy is null && await ReadLineageAsync(leading) is { } unreadable) return unreadable;
        string lineage = _lineage;
        var request = new KvChangesRequest { Key = _prefix, Recurse = true, View = _cursor.View, PageBytes = PageBytes };
        (request.MinQueryIndex, request.MaxQueryTime, request.StartKey) = (_cursor.Index, WaitTime, UnfinishedCopy?.NextKey);
        RpcResult<KvChangeSet> result =
            await ReadAsync(KvsMethods.Changes, request, _cursor.Index == 0 ? s_listingTimeout : s_timeout, leading);
        if (result.Error is { } failed)
        {
            // A listing gets more time if it is requested. Unlike a commit, it can also be split.
            if (failed == TimedOut || ReplyBudget.IsExcess(failed)) _cursor = (0, "");
            return failed;
        }

        KvChangeSet changes = result.Value;
        if (!changes.IsEmpty) FallBehind();
        if (await ReadLineageAsync(leading) is { } unconfirmed) return unconfirmed;
        if (_lineage != lineage) return null;
        if (Cycles.Error is { } cycle) return await StopAsync(cycle);
        if (UnfinishedCopy?.IsContinuedBy(changes) == false)
        {
            _copy = null;
            return null;
        }

        if (await (changes.Resync ? ReconcileAsync(changes, leading) : ApplyAsync(changes.Commits, leading)) is { } error)
        {
            // Later commits may delete the keys that do not fit. A listing skips to that state.
            if (changes.Resync || KvLimits.IsStoreFull(error)) Restart();
            return $"failed to write the keys: {error}";
        }

        if (UnfinishedCopy is not null) return null;
        CheckLocalWrites();
        if (changes.Resync) Advance(_copy!.Index, changes.View, isCurrent: _copy.Index == changes.Index);
        else Advance(changes.Index, changes.View, isCurrent: !changes.More && !changes.Behind);
        return null;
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

    private void Advance(ulong index, string view, bool isCurrent)
    {
        _cursor = (index, view);
        _status = _status with { ReplicatedIndex = index };
        if (!isCurrent) return;
        Volatile.Write(ref _behindSince, UpToDate);
        if (server.Time.GetElapsedTime(_reconciledAt) >= _reconcileAfter) _cursor = (0, "");
    }

    private async ValueTask<string?> ApplyAsync(IReadOnlyList<KvCommit> commits, CancellationToken leading)
    {
        if (commits.Count == 0) return null;
        // Advance the mark first, so that it always covers the local keys.
        if (_mark.Read(_lineage) < commits[^1].Index && await _mark.WriteAsync(_lineage, commits[^1].Index) is { } error) return error;
        return await _destination.WriteAsync(commits.Select(_copy!.SkipListedChanges).Select(_destination.Translate), leading);
    }

    /// <summary>Applies the first or the next page of a listing.</summary>
    private async ValueTask<string?> ReconcileAsync(KvChangeSet page, CancellationToken leading)
    {
        KvCopy copy = _copy = UnfinishedCopy ?? new KvCopy(page);
        _cursor = (0, "");
        KvDifference difference = _destination.Compare(page, copy.NextKey!);
        copy.Add(page, difference);
        ulong? mark = _mark.Read(_lineage);
        if (mark > page.Index) mark = null;

        // While a local key may come from another history, there is no mark, so that later listings cannot delete that key either.
        bool isUnknown = mark is null && (copy.HasDeletes || difference.HasLaterKeys);
        if (await (isUnknown ? _mark.ClearAsync() : _mark.WriteAsync(_lineage, Math.Max(mark ?? 0, copy.LatestIndex))) is { } unmarked)
            return unmarked;
        if (copy.NextKey is null) return await FinishAsync(copy, difference.Writes, isUnknown, leading);
        string? error = copy.StoreFullError ?? await _destination.WriteAsync([difference.Writes], leading);
        if (error is null || !KvLimits.IsStoreFull(error)) return error;
        copy.StoreFullError = error;
        return null;
    }

    /// <summary>Applies the writes of a listing's last page, and the deletes of all its pages.</summary>
    private async ValueTask<string?> FinishAsync(KvCopy copy, List<TxnOp> writes, bool isHistoryUnknown, CancellationToken leading)
    {
        List<TxnOp> deletes = copy.TakeDeletes();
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
