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

    /// <summary>A connection's unsent requests are recorded in this many groups, because there may be billions.</summary>
    private const int BacklogGroups = 200;

    /// <summary>The delay before reconnecting after a connection fails.</summary>
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(100);

    private readonly long _begin = Stopwatch.GetTimestamp();
    private long _endTicks = plan.Duration.Ticks;

    private TimeSpan Now => Stopwatch.GetElapsedTime(_begin);

    private TimeSpan End => new(Volatile.Read(ref _endTicks));

    private long Scheduled => Math.Max(1, (long)(((Int128)End.Ticks * plan.Rate + TimeSpan.TicksPerSecond - 1) / TimeSpan.TicksPerSecond));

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
        await Task.WhenAll(plan.Exchanges.Select(
            (exchange, first) => Task.Run(() => SendAllAsync(exchange, first, end.Token, giveUp.Token), CancellationToken.None)));
        // The last request is due before the end, so the rate would otherwise appear higher than it was.
        await Task.Delay(Timeout.Infinite, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task SendAllAsync(BenchExchange exchange, int first, CancellationToken end, CancellationToken giveUp)
    {
        long number = first;
        for (; IsSendable(number); number += plan.Exchanges.Count)
        {
            TimeSpan start = plan.Rate == 0 ? Now : GetDueTime(number);
            if (start - Now is { Ticks: > 0 } early)
            {
                await Task.Delay(early, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!IsSendable(number)) break;
                // Don't attribute timer delay to the server.
                start = Now;
            }

            try
            {
                if (await exchange(giveUp) is { } rejection) tally.AddFailure(rejection);
                else tally.AddSuccess(Now - start);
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

        if (plan.Rate > 0) CountBacklog(number);
    }

    /// <summary>Without a rate, each connection sends at least one request: on a busy machine, a short run may end before that.</summary>
    private bool IsSendable(long number) =>
        plan.Rate == 0 ? number < plan.Exchanges.Count || Now < End : number < Scheduled && Now < End + (plan.Grace / 4);

    private TimeSpan GetDueTime(long number) => TimeSpan.FromSeconds((double)number / plan.Rate);

    private void CountBacklog(long next)
    {
        int stride = plan.Exchanges.Count;
        long unsent = (Scheduled - next + stride - 1) / stride, group = (unsent / BacklogGroups) + 1;
        for (long counted = 0; counted < unsent; counted += group)
            tally.AddFailure(NotSent, Now - GetDueTime(next + (counted * stride)), Math.Min(group, unsent - counted));
    }
}
