using System.Diagnostics;
using System.Text.Unicode;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The RPCs that manage history rules, read and purge previous versions of keys, and roll keys back. Thread safe.</summary>
internal sealed class KvHistoryService(IServerContext server, BlockingQuery queries, CommandProposer commands)
{
    private const int VersionsMax = 1000;
    private const long BytesMax = 1 << 30;

    private GoTime Now => GoTime.From(server.Time.GetUtcNow().UtcDateTime);

    public void AddTo(MethodTable table) => table
        .Serve(KvHistoryMethods.ListRules, ListRulesAsync)
        .Serve(KvHistoryMethods.ApplyRule, ApplyRuleAsync)
        .Serve(KvHistoryMethods.ListVersions, ListVersionsAsync)
        .Serve(KvHistoryMethods.ReadAt, ReadAtAsync)
        .Serve(KvHistoryMethods.FindIndex, FindIndexAsync)
        .Serve(KvHistoryMethods.Purge, PurgeAsync)
        .Serve(KvHistoryMethods.Rollback, request => commands.RunOnceAsync(request, attempt => RollBackAsync(request, attempt)));

    private ValueTask<RpcResult<IReadOnlyList<KvHistoryRule>>> ListRulesAsync(DcSpecificRequest request) =>
        queries.RunAsync<DcSpecificRequest, IReadOnlyList<KvHistoryRule>>(
            request, request, static (state, _, watches) => state.KvHistoryRules(watches));

    private async ValueTask<RpcResult<bool>> ApplyRuleAsync(KvHistoryRequest request)
    {
        if (CheckRule(request) is { } invalid) return RpcResult<bool>.Fail(KvHistoryErrors.Invalid(invalid));
        // A command would raise the state level.
        if (request.Op == KvHistoryRequest.DeleteRule && server.Store.Current.Level < KvHistoryRule.Feature.Level)
            return RpcResult<bool>.Ok(false);
        return ToReply(await ProposeAsync(request));
    }

    private async ValueTask<RpcResult<bool>> PurgeAsync(KvHistoryRequest request) => request.Key.Length == 0
        ? RpcResult<bool>.Fail(KvsService.KeyMissing) : ToReply(await ProposeAsync(request with { Op = KvHistoryRequest.Purge }));

    private static RpcResult<bool> ToReply(in ProposalResult result) =>
        ProposalError.Describe(result) is { } error ? RpcResult<bool>.Fail(error) : RpcResult<bool>.Ok(result.Value is true);

    private ValueTask<RpcResult<IReadOnlyList<KvVersion>>> ListVersionsAsync(KvHistoryQuery request, ResolvedToken caller) =>
        QueryAsync<IReadOnlyList<KvVersion>>(request, caller, history =>
        {
            var writers = new TokenDescriptions(server.Store.Current, caller);
            IEnumerable<KvVersion> versions = history.ListVersions();
            if (request.Limit is > 0 and <= int.MaxValue) versions = versions.Take((int)request.Limit);
            return new(history.Index, [.. versions.Select(version => version with
            {
                Value = request.OmitValues ? null : version.Value,
                AccessorId = caller.MayReadToken(version.AccessorId) ? version.AccessorId : "",
                TokenDescription = writers.Find(version.AccessorId),
            })]);
        });

    private ValueTask<RpcResult<KvHistoryIndex>> FindIndexAsync(KvHistoryQuery request, ResolvedToken caller) =>
        QueryAsync<KvHistoryIndex>(request, caller, history => FindIndex(history, request.Position, out ulong index) is { } error
            ? QueryOutcome<KvHistoryIndex>.Fail(error) : new QueryOutcome<KvHistoryIndex>(history.Index, new() { At = index }));

    /// <returns>The error, or null.</returns>
    private string? FindIndex(KvHistoryView history, string text, out ulong index)
    {
        bool isValid = HistoryPosition.TryParse(text, out HistoryPosition position);
        index = position.Index;
        if (!isValid) return KvHistoryErrors.Invalid($"{GoText.Quote(text)} is not {HistoryPosition.Forms}");
        if (index > 0) return null;
        GoTime now = Now;
        if (position.GetTime(now) is not { } time) return history.FindPreviousIndex(out index);
        return now.IsBefore(time)
            ? KvHistoryErrors.Invalid($"{time} is in the future; the server's time is {now}")
            : history.FindIndexAt(time, now, position.IsDuration, out index);
    }

    private ValueTask<RpcResult<IReadOnlyList<KvRow>>> ReadAtAsync(KvHistoryQuery request, ResolvedToken caller)
    {
        if (CheckReached(request.At) is { } future) return new(RpcResult<IReadOnlyList<KvRow>>.Fail(future));
        return QueryAsync<IReadOnlyList<KvRow>>(request, caller, history =>
            history.ReadAt(request.At, out IReadOnlyList<KvRow> entries) is { } error
                ? QueryOutcome<IReadOnlyList<KvRow>>.Fail(error) : new QueryOutcome<IReadOnlyList<KvRow>>(history.Index, entries));
    }

    /// <summary>Runs a read on the part of a history that the caller may see, under the rules for reading current keys.</summary>
    private ValueTask<RpcResult<T>> QueryAsync<T>(KvHistoryQuery request, ResolvedToken caller, Func<KvHistoryView, QueryOutcome<T>> read)
    {
        if (!MayQuery(caller.Authorizer, request)) return new(RpcResult<T>.Fail(Denial.Evaluate(caller, request, MayQuery)));
        return queries.RunAsync<KvHistoryQuery, T>(request, request, (state, query, watches) =>
        {
            if (state.KvHistory(query.Key, query.Recurse, watches) is not { } history)
                return QueryOutcome<T>.Fail(KvHistoryErrors.NoRule(query.Key));
            bool hasHidden = history.Hide(key => !caller.Authorizer.MayReadKey(key));
            return read(history) with { FilteredByAcls = hasHidden && !caller.IsAnonymous };
        });
    }

    private bool MayQuery(Authorizer authorizer, KvHistoryQuery request) =>
        request.Recurse
            ? !server.Config.Acl.EnableKeyListPolicy || authorizer.MayListKeys(request.Key)
            : authorizer.MayReadKey(request.Key);

    private async ValueTask<RpcResult<KvRollbackResult>> RollBackAsync(KvHistoryRequest request, WriteAttempt attempt)
    {
        if (CheckReached(Math.Max(request.At, request.Cas)) is { } future) return RpcResult<KvRollbackResult>.Fail(future);
        // Without rules, the preview reports the error; a command would raise the state level.
        if (request.DryRun || !server.Store.Current.HasKvHistory)
            return await queries.RunAsync(new KvHistoryQuery(), request, static (state, query, _) => Preview(state, query));
        long start = Stopwatch.GetTimestamp();
        request = request with { Op = KvHistoryRequest.Rollback, Now = Now };
        using KvStoreQuota.Reservation space = server.KvQuota.ReserveRollback(request);
        if (space.Error is { } full) return RpcResult<KvRollbackResult>.Fail(full);
        ProposalResult result = await commands.ProposeAsync(request, attempt);
        if (ProposalError.Describe(result) is { } error) return RpcResult<KvRollbackResult>.Fail(error);
        server.Metrics.MeasureSince("kvs.rollback", start);
        return RpcResult<KvRollbackResult>.Ok((KvRollbackResult)result.Value!);
    }

    private ValueTask<ProposalResult> ProposeAsync(KvHistoryRequest request) => commands.ProposeAsync(request with { Now = Now });

    private static QueryOutcome<KvRollbackResult> Preview(ClusterState state, KvHistoryRequest request)
    {
        if (!request.DryRun || state.KvHistory(request.Key, request.Recurse, watches: null) is not { } history)
            return QueryOutcome<KvRollbackResult>.Fail(KvHistoryErrors.NoRule(request.Key));
        return history.PreviewRollback(request.At, request.Cas, out KvRollbackResult result) is { } error
            ? QueryOutcome<KvRollbackResult>.Fail(error) : new QueryOutcome<KvRollbackResult>(history.Index, result);
    }

    /// <summary>Rejects an index that this server has not applied, because later writes could still change the state at it.</summary>
    private string? CheckReached(ulong index)
    {
        // Raft reports the applied index after the state is published.
        ulong applied = Math.Max(server.Consensus.Status.AppliedIndex, server.Store.Current.LastIndex);
        return index <= applied ? null : KvHistoryErrors.Invalid($"index {index} is in the future; the server is at index {applied}");
    }

    private static string? CheckRule(KvHistoryRequest request) => request switch
    {
        { Op: KvHistoryRequest.DeleteRule } => null,
        { Op: not KvHistoryRequest.SetRule } or { Rule: null } => $"unknown operation {GoText.Quote(request.Op)}",
        _ when request.Key.Length > KvLimits.MaxKeyLength || !Utf8.IsValid(request.Key) =>
            $"the prefix must be valid UTF-8 of at most {KvLimits.MaxKeyLength} bytes",
        { Rule.MaxVersions: < 1 or > VersionsMax } => $"MaxVersions must be between 1 and {VersionsMax}",
        { Rule.MaxAgeNs: < GoDuration.Second } => "MaxAge must be at least 1s",
        { Rule.MaxBytes: < 1 or > BytesMax } => $"MaxBytes must be between 1 and {BytesMax}",
        _ => null,
    };
}
