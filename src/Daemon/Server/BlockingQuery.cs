using System.Diagnostics;
using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Runs reads against the published state in the requested consistency mode, and reevaluates blocking queries until their result changes. A
/// short, non-blocking read completes synchronously, with no allocation here. Thread safe.
/// </summary>
internal sealed class BlockingQuery(IServerContext server, LeaderGate gate)
{
    [ThreadStatic]
    private static WatchSet? _watches;

    private readonly IMetricSeries _queries = server.Metrics.Series(MetricKind.Counter, "rpc.query");
    private readonly IMetricSeries _confirmations = server.Metrics.Series(MetricKind.Sample, "rpc.consistentRead");

    public LeaderGate Gate => gate;

    /// <summary>Runs a read.</summary>
    /// <param name="request">Supplies the consistency mode, minimum index and wait time.</param>
    /// <param name="argument">Passed to <paramref name="run"/>, so that the callback can be static.</param>
    /// <param name="run">Evaluates the query once. It receives a watch set if the query may block.</param>
    /// <param name="isShort">Decides whether an evaluation is short enough to run on a connection thread; if null, none is.</param>
    public ValueTask<RpcResult<T>> RunAsync<TArgument, T>(
        QueryRequest request,
        TArgument argument,
        Func<ClusterState, TArgument, WatchSet?, QueryOutcome<T>> run,
        Func<ClusterState, TArgument, bool>? isShort = null)
    {
        _queries.Record(1);
        ClusterState state = server.Store.Current;
        return request.MinQueryIndex > 0 || request.RequireConsistent || request.Filter.Length > 0 || state.IsReleased
            || !MayRunHere(request, state, argument, isShort)
            ? RunSlowAsync(request, argument, run, isShort)
            : new ValueTask<RpcResult<T>>(Result(run(state, argument, null)));
    }

    /// <summary>An <c>isShort</c> callback for reads of a single row, or of one node's rows.</summary>
    public static bool AlwaysShort<TArgument>(ClusterState state, TArgument argument) => true;

    public static TimeSpan AddJitter(TimeSpan wait) => wait + (wait / QueryRequest.JitterFraction * Random.Shared.NextDouble());

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RpcResult<T>> RunSlowAsync<TArgument, T>(
        QueryRequest request,
        TArgument argument,
        Func<ClusterState, TArgument, WatchSet?, QueryOutcome<T>> run,
        Func<ClusterState, TArgument, bool>? isShort)
    {
        ulong minimum = request.MinQueryIndex;
        TimeSpan limit = AddJitter(server.Config.Server.LimitQueryTime(request.MaxQueryTime));
        long start = server.Time.GetTimestamp();
        bool wasNotFound = false;
        QueryOutcome<T>? before = null;
        while (true)
        {
            if (request.RequireConsistent)
            {
                // Inlines LeaderGate.ConfirmAsync, because each extra async method would allocate on every read.
                long startedAt = Stopwatch.GetTimestamp();
                string? unconfirmed =
                    await server.Consensus.VerifyLeaderAsync(request.Cancellation) ?? await gate.AwaitReadyAsync(request.Cancellation);
                _confirmations.RecordSince(startedAt);
                if (unconfirmed is not null) return RpcResult<T>.Fail(unconfirmed);
            }

            if (!MayRunHere(request, server.Store.Current, argument, isShort))
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            WatchSet? watches = minimum == 0 ? null : request.Filter.Length > 0 ? new WatchSet() : EmptyWatchSet();
            // A local variable with the state would keep all its rows alive during the wait.
            ulong version = server.Store.Current.Version;
            QueryOutcome<T> outcome = await EvaluateAsync(request, server.Store.Current, argument, watches, run);
            if (watches is null || outcome.Error is not null) return Result(outcome);
            // A table-wide index advances with every write, but the result is unchanged while the object stays missing.
            if (outcome.NotFound && wasNotFound) minimum = Math.Max(minimum, outcome.Index);
            wasNotFound = outcome.NotFound;
            // Likewise, keep blocking if the index advanced but the result is the same.
            if (before is { } last && outcome.IsSame?.Invoke(last.Value, outcome.Value) == true)
                minimum = Math.Max(minimum, outcome.Index);
            before = outcome;
            ulong index = Math.Max(outcome.Index, 1);
            if (index > minimum) return Result(outcome);
            // Only a caller that is ahead of the result can have missed a restore, so only its query watches the restore marker.
            if (index < request.MinQueryIndex)
                limit = IndexRollback.LimitWait(limit, request.MinQueryIndex, index, server.Store.Current.LastRestoreIndex(watches));
            TimeSpan left = limit - server.Time.GetElapsedTime(start);
            if (left <= TimeSpan.Zero) return Result(outcome);
            CancellationToken interruption = request.Confirmation?.Interruption ?? request.Cancellation;
            WakeReason reason = await server.Store.Watches.WaitAsync(watches, version, left, interruption);
            if (request.Confirmation is { } follower)
            {
                if (!await follower.ConfirmAsync()) return RpcResult<T>.Fail(RpcErrors.NotReady);
                // The follower may have applied a change only now, so a query that has timed out is evaluated once more.
                if (reason == WakeReason.TimedOut) (reason, limit) = (WakeReason.Changed, TimeSpan.Zero);
            }

            // A snapshot restore replaced the state. Once it has settled, return the new result regardless of its index.
            if (reason == WakeReason.Abandoned)
            {
                request.AllowNotModified = false;
                if (!request.AllowStale && await gate.AwaitSettledAsync(request.Cancellation) is { } unsettled)
                    return RpcResult<T>.Fail(unsettled);
                return Result(await EvaluateAsync(request, server.Store.Current, argument, null, run));
            }

            if (reason != WakeReason.Changed) return Result(outcome);
        }
    }

    /// <summary>
    /// Evaluates the query, synchronously if it has no filter. An expensive filter moves to another thread, and may time out.
    /// </summary>
    private static async ValueTask<QueryOutcome<T>> EvaluateAsync<TArgument, T>(
        QueryRequest request, ClusterState state, TArgument argument, WatchSet? watches,
        Func<ClusterState, TArgument, WatchSet?, QueryOutcome<T>> run)
    {
        if (state.IsReleased) return QueryOutcome<T>.Fail(LeaderGate.StateReleased);
        if (request.Filter.Length == 0) return run(state, argument, watches);
        ValueTask<RpcResult<QueryOutcome<T>>> running =
            FilterRunner.RunAsync((state, argument, watches, run), static a => a.run(a.state, a.argument, a.watches));
        request.HasExpensiveFilter = !running.IsCompleted;
        RpcResult<QueryOutcome<T>> result = await running;
        return result.Error is { } error ? QueryOutcome<T>.Fail(error) : result.Value;
    }

    private static bool MayRunHere<TArgument>(
        QueryRequest request, ClusterState state, TArgument argument, Func<ClusterState, TArgument, bool>? isShort) =>
        request.StaysOnThread || Thread.CurrentThread.IsThreadPoolThread || isShort?.Invoke(state, argument) == true;

    /// <summary>Returns the thread's reusable watch set, which is valid only until the next await.</summary>
    private static WatchSet EmptyWatchSet()
    {
        WatchSet watches = _watches ??= new WatchSet();
        watches.Clear();
        return watches;
    }

    private RpcResult<T> Result<T>(in QueryOutcome<T> outcome) => outcome.Error is { } error
        ? RpcResult<T>.Fail(error, gate.Meta(outcome.Index))
        : RpcResult<T>.Ok(outcome.Value, gate.Meta(outcome.Index) with
        {
            NotModified = outcome.NotModified,
            FilteredByAcls = outcome.FilteredByAcls,
            Origin = ResultOrigin.Local,
        });
}

/// <summary>The result of one evaluation of a read.</summary>
/// <param name="Index">The query index; 0 is reported as 1.</param>
/// <param name="Value">The query result.</param>
/// <param name="NotFound">Whether the requested object is missing, in which case other changes in its table do not end the wait.</param>
/// <param name="Error">Null on success.</param>
/// <param name="NotModified">Whether the result is omitted because the caller already has it and allowed that.</param>
/// <param name="IsSame">
/// Compares two results, for queries whose index also advances on unrelated changes; null if the index is sufficient.
/// </param>
internal readonly record struct QueryOutcome<T>(
    ulong Index, T Value, bool NotFound = false, string? Error = null, bool NotModified = false, Func<T, T, bool>? IsSame = null)
{
    /// <inheritdoc cref="QueryMeta.FilteredByAcls"/>
    public bool FilteredByAcls { get; init; }

    public static implicit operator QueryOutcome<T>(QueryResult<T> result) => new(result.Index, result.Value);

    public static QueryOutcome<T> Fail(string error) => new(0, default!, Error: error);
}
