using System.Diagnostics;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// A workload that makes one change at a time, and measures from the start of the write until each receiver has it. Its load is the number
/// of receivers.
/// </summary>
internal abstract class FanOutWorkload(BenchTarget target, BenchData data) : Workload(target, data)
{
    /// <summary>The delay before each change, so that all queries are parked.</summary>
    private static readonly TimeSpan s_settle = TimeSpan.FromMilliseconds(500);

    private long _version;
    private TimeSpan _wakingCpu;

    public override ConnectionBudget? LoadLimit => Budget;

    /// <summary>Starts waiting for the next change.</summary>
    /// <returns>For each receiver, the timestamp of the arrival, or null after a failure that it has added to the tally.</returns>
    protected abstract Task<Task<long?>[]> ExpectChangeAsync(BenchTally tally, CancellationToken cancellation);

    protected abstract Task ChangeAsync(long version);

    protected async Task<BenchResult> MeasureChangesAsync(int receivers, BenchTally tally)
    {
        var changes = new LatencyHistogram();
        (Activity, _wakingCpu) = (null, TimeSpan.Zero);
        StepUsage usage = await StepUsage.MeasureAsync(Flags.ProcessIds, async () =>
        {
            long begin = Stopwatch.GetTimestamp();
            do
            {
                if (await MeasureChangeAsync(tally) is { } slowest) changes.Add((long)slowest.TotalNanoseconds);
            }
            while (Stopwatch.GetElapsedTime(begin) < Flags.Duration && !Target.Interrupted.IsCancellationRequested);
        });
        TimeSpan? wakingCpu = usage.Servers is null ? null : _wakingCpu;
        return new BenchResult(receivers, Rate: 0, tally, usage) { Changes = changes, WakingCpu = wakingCpu };
    }

    /// <returns>The time until the change had reached all receivers, or null if it did not.</returns>
    private async Task<TimeSpan?> MeasureChangeAsync(BenchTally tally)
    {
        using var giveUp = new CancellationTokenSource();
        Task<long?>[] arrivals = [];
        try
        {
            arrivals = await ExpectChangeAsync(tally, giveUp.Token);
            await Task.Delay(s_settle);
            giveUp.CancelAfter(BenchTarget.Timeout + Flags.Grace);
            using CancellationTokenRegistration interrupt = Target.Interrupted.Register(() => giveUp.CancelAfter(Flags.Grace));
            TimeSpan cpu = MeasureServerCpu();
            long begin = Stopwatch.GetTimestamp();
            await ChangeAsync(++_version);
            await WaitForAllAsync();
            _wakingCpu += MeasureServerCpu() - cpu;
            return await CountArrivalsAsync(arrivals, begin, tally);
        }
        catch (CallFailedException ex)
        {
            tally.AddFailure(ex.Message);
            await giveUp.CancelAsync();
            await WaitForAllAsync();
            await Task.Delay(s_settle);
            return null;
        }

        async Task WaitForAllAsync() => await ((Task)Task.WhenAll(arrivals)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task<TimeSpan?> CountArrivalsAsync(Task<long?>[] arrivals, long begin, BenchTally tally)
    {
        long last = begin, reached = 0;
        foreach (Task<long?> arrival in arrivals)
        {
            if (arrival.IsCanceled) tally.AddFailure("the change did not arrive", Stopwatch.GetElapsedTime(begin));
            if (arrival.IsCanceled || await arrival is not { } time) continue;
            if (time < begin)
            {
                tally.AddFailure("woken by another change");
                continue;
            }

            tally.AddDelivery(begin, time);
            (last, reached) = (Math.Max(last, time), reached + 1);
        }

        return reached == arrivals.Length ? Stopwatch.GetElapsedTime(begin, last) : null;
    }

    /// <summary>Skips a process that has exited, which the end of the step reports.</summary>
    private TimeSpan MeasureServerCpu() => new(Flags.ProcessIds.Sum(static id => CurrentPlatform.Host.MeasureProcess(id)?.Cpu.Ticks ?? 0));
}
