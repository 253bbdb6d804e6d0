using System.Diagnostics;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Filter;

/// <summary>
/// Runs code that evaluates filters. The cost of a filter is not known in advance, so the code first gets a short trial on the calling
/// thread. If its filters need longer, it is aborted and runs again on <see cref="HeavyWorkQueue.Filters"/>. Cheap filters therefore
/// never wait behind expensive ones.
/// </summary>
internal static class FilterRunner
{
    /// <summary>An expensive filter that has been queued for longer than this is rejected, so that the queue drains quickly.</summary>
    public static readonly TimeSpan MaxQueueTime = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan s_connectionTrial = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan s_poolTrial = TimeSpan.FromMilliseconds(10);

    /// <summary>Null outside a trial.</summary>
    [ThreadStatic]
    private static TimeSpan? _trialLeft;

    /// <summary>Completes synchronously unless the filters are expensive. A timeout becomes the error of the result.</summary>
    /// <param name="evaluate">May run twice, and on another thread.</param>
    public static ValueTask<RpcResult<T>> RunAsync<TState, T>(TState state, Func<TState, T> evaluate)
    {
        _trialLeft = Thread.CurrentThread.IsThreadPoolThread ? s_poolTrial : s_connectionTrial;
        try
        {
            return new(Evaluate(state, evaluate));
        }
        catch (TrialOverException)
        {
            return RunQueuedAsync(state, evaluate);
        }
        finally
        {
            _trialLeft = null;
        }
    }

    /// <summary>Selects the rows that pass a filter; all of them if it is null.</summary>
    public static ValueTask<RpcResult<IReadOnlyList<T>>> SelectAsync<T>(IReadOnlyList<T> rows, Predicate<T>? test) => test is null
        ? new(RpcResult<IReadOnlyList<T>>.Ok(rows))
        : RunAsync((Rows: rows, Test: test), static IReadOnlyList<T> (state) => [.. state.Rows.Where(state.Test.Invoke)]);

    /// <summary>Tests one value on the calling thread, for a selector that an operator wrote.</summary>
    /// <param name="error">Empty unless the selector timed out, in which case the result is false.</param>
    public static bool Test<T>(Predicate<T> test, T value, out string error)
    {
        RpcResult<bool> result = Evaluate(value, test.Invoke);
        error = result.Error ?? "";
        return result.Error is null && result.Value;
    }

    /// <summary>Aborts the current thread's trial, if any, once it has used up its time.</summary>
    public static void ChargeTrial(TimeSpan elapsed)
    {
        if ((_trialLeft -= elapsed) < TimeSpan.Zero) throw new TrialOverException();
    }

    private static async ValueTask<RpcResult<T>> RunQueuedAsync<TState, T>(TState state, Func<TState, T> evaluate)
    {
        long queuedAt = Stopwatch.GetTimestamp();
        await HeavyWorkQueue.Filters.YieldAsync();
        RpcResult<T> result = Stopwatch.GetElapsedTime(queuedAt) <= MaxQueueTime
            ? Evaluate(state, evaluate)
            : RpcResult<T>.Fail($"Too many expensive filters are running: this one waited more than {(int)MaxQueueTime.TotalSeconds}s");
        // The rest of the request must not delay the next filter.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return result;
    }

    private static RpcResult<T> Evaluate<TState, T>(TState state, Func<TState, T> evaluate)
    {
        try
        {
            return RpcResult<T>.Ok(evaluate(state));
        }
        catch (FilterTimeoutException ex)
        {
            return RpcResult<T>.Fail(ex.Message);
        }
    }

    private sealed class TrialOverException : Exception;
}
