using System.Net.Sockets;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Runs and judges the steps of a benchmark: one, or with <c>-ramp</c> as many as hold.</summary>
internal sealed class BenchSeries(BenchTarget target, Workload workload)
{
    private const string Interrupted = "the run was interrupted";

    private readonly BenchFlags _flags = target.Flags;
    private readonly ElectionCounter _elections = new(target);
    private readonly List<BenchResult> _steps = [];
    private BenchTally _tally = new();
    private long _load = target.Flags.FirstLoad;

    public string DescribeProgress() => (_flags.IsRamp ? $"{_load:N0} {workload.Unit}: " : "Measuring: ")
        + (workload.Activity ?? _tally.DescribeProgress());

    public async Task<BenchOutcome> ExecuteAsync()
    {
        await RunStepAsync();
        return new BenchOutcome(workload.Title, workload.Unit, _steps, _flags.IsRamp ? Summarize(await RampAsync()) : null);
    }

    /// <summary>Returns why a step did not hold, or null.</summary>
    public static string? FindProblem(BenchResult step, long maxP99, bool allowsElections)
    {
        BenchTally tally = step.Tally;
        if (!allowsElections && step.Elections > 0) return "the cluster held an election";
        if (step.Clients is { Lost: > 0 and int lost }) return $"{lost:N0} of the clients lost their session or registration";
        if (tally.Successes == 0 && tally.Failures.Keys.All(static reason => reason is BenchRun.NoResponse or BenchRun.NotSent))
            return "no request completed within the benchmark duration";
        if (tally.Failures.Count == 0) return step.P99 > maxP99 ? $"the p99 was {BenchText.FormatRounded(step.P99)}" : null;
        string commonest = tally.Failures.MaxBy(static failure => failure.Value).Key;
        return commonest == BenchRun.NotSent
            ? $"the rate was missed, with {step.PerSecond:N0} per second on {step.Connections:N0} connections"
            : $"{tally.Failures.Values.Sum():N0} of the requests failed ({commonest})";
    }

    /// <returns>A clause that says why the ramp ended.</returns>
    private async Task<string> RampAsync()
    {
        long last = Math.Min(_flags.LastLoad, workload.LoadLimit?.Connections ?? long.MaxValue);
        while (_steps[^1].Problem is null)
        {
            if (_load >= last) return last < _flags.LastLoad ? workload.LoadLimit!.Reason : "no higher load was tried";
            _load = Math.Min(2 * _load, last);
            try
            {
                await RunStepAsync();
            }
            catch (Exception ex) when (ex is CallFailedException or IOException or SocketException or OperationCanceledException)
            {
                return $"at {_load:N0}, {(ex is OperationCanceledException ? Interrupted : ex.Message)}";
            }
        }

        return $"at {_load:N0}, {_steps[^1].Problem}{(_steps[^1].Usage.IsGeneratorLimited ? ", but " + BenchText.GeneratorLimit : "")}";
    }

    private string Summarize(string ending) => _steps.FindLast(static step => step.Problem is null) is { } held
        ? $"Held {held.Load:N0} {workload.Unit} with a p99 of {BenchText.FormatRounded(held.P99)}; {ending}."
        : $"No step held; {ending}.";

    private async Task RunStepAsync()
    {
        _tally = new BenchTally();
        // A single run of -work=path may address any HTTP server.
        BenchResult step = await (_flags.IsRamp || workload is not PathWorkload ? _elections.ObserveAsync(MeasureAsync) : MeasureAsync());
        string? problem = _flags.IsRamp && target.Interrupted.IsCancellationRequested ? Interrupted
            : FindProblem(step, _flags.MaxP99, allowsElections: !_flags.IsRamp);
        _steps.Add(step with { Problem = problem });

        Task<BenchResult> MeasureAsync() => workload.MeasureAsync(_load, _tally);
    }
}
