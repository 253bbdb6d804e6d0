using System.Diagnostics;
using System.Net.Sockets;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// Runs a benchmark plan. At a fixed rate, every scheduled request ends as a success or a failure, and its latency is measured from its
/// scheduled time to avoid coordinated omission: a one-second server stall delays every request due in that second, not just one per
/// connection.
/// </summary>
internal sealed class BenchRun(BenchPlan plan, BenchTally tally)
{
    public const string NotSent = "not sent by the end of the run", NoResponse = "no response by the end of the run";

    /// <summary>The unsent requests are recorded in this many groups, because there may be billions.</summary>
    private const int BacklogGroups = 1000;

    /// <summary>The delay before reconnecting after a connection fails.</summary>
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How long requests may be overdue before connections are added. Timers have a resolution of up to 16 ms.</summary>
    private static readonly TimeSpan s_backlogTolerance = TimeSpan.FromMilliseconds(20);

    private readonly long _begin = Stopwatch.GetTimestamp();
    private long _endTicks = plan.Duration.Ticks;

    /// <summary>The number of scheduled requests that connections have taken. Each free connection takes the next one.</summary>
    private long _taken;

    private TimeSpan Now => Stopwatch.GetElapsedTime(_begin);

    private TimeSpan End => new(Volatile.Read(ref _endTicks));

    private long Scheduled => Math.Max(1, CountDue(End));

    private bool IsSendingOver => Now >= End + (plan.Grace / 4);

    /// <param name="interrupted">Ends the schedule early.</param>
    public async Task ExecuteAsync(CancellationToken interrupted)
    {
        using var end = new CancellationTokenSource(plan.Duration);
        using var giveUp = new CancellationTokenSource();
        using CancellationTokenRegistration ending = end.Token.Register(() => giveUp.CancelAfter(plan.Grace));
        using CancellationTokenRegistration interrupting = interrupted.Register(() =>
        {
            Volatile.Write(ref _endTicks, Math.Min(Now.Ticks, End.Ticks));
            end.Cancel();
        });
        List<Task> senders = [.. plan.Exchanges.Select(Start)];
        try
        {
            while (plan.AddConnections is { } add && await WaitForBacklogAsync(end.Token) is > 0 and long backlog
                && await add((int)Math.Min(backlog, senders.Count), end.Token) is { Count: > 0 } added)
            {
                senders.AddRange(added.Select(Start));
            }
        }
        finally
        {
            await Task.WhenAll(senders);
        }

        if (plan.Rate > 0) CountBacklog();
        // The last request is due before the end, so the rate would otherwise appear higher than it was.
        await Task.Delay(Timeout.Infinite, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        Task Start(BenchExchange exchange) => Task.Run(() => SendAllAsync(exchange, end.Token, giveUp.Token), CancellationToken.None);
    }

    /// <returns>The number of overdue requests that no connection has taken, or 0 at the end.</returns>
    private async Task<long> WaitForBacklogAsync(CancellationToken end)
    {
        while (true)
        {
            long due = CountDue(Now);
            await Task.Delay(s_backlogTolerance, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (end.IsCancellationRequested) return 0;
            if (due - Volatile.Read(ref _taken) is > 0 and long backlog) return backlog;
        }
    }

    private async Task SendAllAsync(BenchExchange exchange, CancellationToken end, CancellationToken giveUp)
    {
        // Without a rate, each connection sends at least one request: on a busy machine, a short run may end before that.
        for (bool isFirst = true; plan.Rate == 0 ? isFirst || Now < End : !IsSendingOver; isFirst = false)
        {
            TimeSpan sent = Now, start = sent;
            if (plan.Rate > 0)
            {
                long number = Interlocked.Increment(ref _taken) - 1;
                if (number >= Scheduled) return;
                start = GetDueTime(number);
                if (start > sent)
                {
                    await Task.Delay(start - sent, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    if (number >= Scheduled) return;
                    if (IsSendingOver)
                    {
                        tally.AddFailure(NotSent, Now - start);
                        return;
                    }

                    // Don't attribute timer delay to the server.
                    start = sent = Now;
                }
            }

            try
            {
                if (await exchange(giveUp) is { } rejection) tally.AddFailure(rejection);
                else tally.AddSuccess(Now - start, queued: sent - start);
            }
            catch (Exception ex) when (ex is OperationCanceledException or TimeoutException)
            {
                tally.AddFailure(ex is TimeoutException ? ex.Message : NoResponse, Now - start);
            }
            catch (Exception ex) when (ex is IOException or SocketException)
            {
                tally.AddFailure(ex.Message);
                await Task.Delay(s_retryInterval, giveUp).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private long CountDue(TimeSpan time) =>
        (long)(((Int128)time.Ticks * plan.Rate + TimeSpan.TicksPerSecond - 1) / TimeSpan.TicksPerSecond);

    private TimeSpan GetDueTime(long number) => TimeSpan.FromSeconds((double)number / plan.Rate);

    private void CountBacklog()
    {
        long scheduled = Scheduled, group = ((scheduled - _taken) / BacklogGroups) + 1;
        for (long next = _taken; next < scheduled; next += group)
            tally.AddFailure(NotSent, Now - GetDueTime(next), Math.Min(group, scheduled - next));
    }
}
