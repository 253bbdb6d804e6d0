using System.Net.Sockets;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Runs and judges the steps of a benchmark: one, or with <c>-ramp</c> as many as it takes to find the limit.</summary>
internal sealed class BenchSeries
{
    private const string Interrupted = "the run was interrupted";

    /// <summary>Narrows the limit down to an eighth of the last doubling.</summary>
    private const int BisectionsMax = 3;

    private readonly BenchTarget _target;
    private readonly BenchFlags _flags;
    private readonly Workload _workload;
    private readonly ElectionCounter _elections;
    private readonly LatencyTimeline _timeline = new();
    private readonly List<TimeSpan> _electionTimes = [];
    private readonly List<BenchResult> _steps = [];
    private BenchTally _tally = new();
    private long _load;

    public BenchSeries(BenchTarget target, Workload workload)
    {
        (_target, _flags, _workload, _load) = (target, target.Flags, workload, target.Flags.FirstLoad);
        _elections = new ElectionCounter(target, () => _electionTimes.Add(_timeline.Now));
    }

    /// <summary>The step with the highest load that held.</summary>
    private BenchResult? Held => _steps.FindLast(static step => step.Problem is null);

    /// <summary>The step with the lowest load that the cluster did not hold.</summary>
    private BenchResult? Failed => _steps.FindLast(static step => step.Problem is not (null or Interrupted));

    public string DescribeProgress() => (_flags.IsRamp ? $"{_load:N0} {_workload.Unit}: " : "Measuring: ")
        + (_workload.Activity ?? _tally.DescribeProgress());

    public async Task<BenchOutcome> ExecuteAsync()
    {
        await _target.ReadClusterAsync();
        DateTimeOffset start = DateTimeOffset.UtcNow;
        await RunStepAsync();
        string? summary = _flags.IsRamp ? Summarize(await RampAsync()) : null;
        return new BenchOutcome(_workload.Title, _workload.Unit, [.. _steps.OrderBy(static step => step.Load)], summary)
        {
            Timeline = _timeline.CreateReport(_electionTimes),
            Setup = await _target.DescribeAsync(start),
        };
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

    private static string DescribeFailure(BenchResult step) => $"at {step.Load:N0}, {step.Problem}"
        + (step.Usage.IsGeneratorLimited ? $", but {BenchText.GeneratorLimit}" : "")
        + (step.ConnectionLimit is null ? "" : $", {(step.Usage.IsGeneratorLimited ? "and" : "but")} {step.ConnectionLimit}");

    private static string DescribeCause(BenchCause cause) => TerminalText.Escape(cause switch
    {
        { Bottlenecks: [var first, ..] } => $"Likely cause: {first.Cause}. {first.Remedy}",
        { Error.Length: > 0 } => $"The cause is unknown: {cause.Error}",
        _ => "The servers report no bottleneck",
    });

    /// <returns>A clause that says why the ramp ended before a step failed or before the bisection was complete, or null.</returns>
    private async Task<string?> RampAsync()
    {
        long last = Math.Min(_flags.LastLoad, _workload.LoadLimit?.Connections ?? long.MaxValue);
        for (int bisections = 0; _steps[^1].Problem != Interrupted;)
        {
            if (Failed is { } failed && Held is { } held)
            {
                if (failed.Load - held.Load < 2 || bisections++ == BisectionsMax) return null;
                _load = (held.Load + failed.Load) / 2;
            }
            else if (Failed is not null)
            {
                // If two steps in a row had no success, the load is not the cause.
                if (_load == 1 || _steps is [.., { Tally.Successes: 0 }, { Tally.Successes: 0 }]) return null;
                _load /= 2;
            }
            else
            {
                if (_load >= last) return last < _flags.LastLoad ? _workload.LoadLimit!.Reason : "no higher load was tried";
                _load = Math.Min(2 * _load, last);
            }

            try
            {
                if (_steps[^1].Problem is not null) await _elections.WaitForRecoveryAsync();
                await RunStepAsync();
            }
            catch (Exception ex) when (ex is CallFailedException or IOException or SocketException or OperationCanceledException)
            {
                return $"at {_load:N0}, {(ex is OperationCanceledException ? Interrupted : ex.Message)}";
            }
        }

        return $"at {_load:N0}, {Interrupted}";
    }

    private string Summarize(string? ending)
    {
        string?[] clauses =
        [
            Held is { } held ? $"Held {held.Load:N0} {_workload.Unit} with a p99 of {BenchText.FormatRounded(held.P99)}" : "No step held",
            Failed is { } failed ? DescribeFailure(failed) : null,
            ending,
        ];
        return string.Join("; ", clauses.OfType<string>()) + "." + (Failed?.Cause is { } cause ? $" {DescribeCause(cause)}." : "");
    }

    private async Task RunStepAsync()
    {
        _tally = new BenchTally(_timeline);
        TimeSpan start = _timeline.Now;
        BenchResult step = await (_flags.NeedsAgent ? _elections.ObserveAsync(MeasureAsync) : MeasureAsync());
        bool isInterrupted = _target.Interrupted.IsCancellationRequested;
        string? problem = _flags.IsRamp && isInterrupted ? Interrupted : FindProblem(step, _flags.MaxP99, allowsElections: !_flags.IsRamp);
        BenchCause? cause = problem is null && _flags.IsRamp ? null : await _target.FindCauseAsync(step);
        _steps.Add(step with { Problem = problem, Start = start, Cause = cause, IsInterrupted = isInterrupted });

        Task<BenchResult> MeasureAsync() => _workload.MeasureAsync(_load, _tally);
    }
}
