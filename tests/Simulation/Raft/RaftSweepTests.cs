using System.Diagnostics;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>
/// Runs the seed range in <c>RAFT_SWEEP=first-last</c> against all shapes and reports every failure. Without the variable, runs a few seeds
/// as a smoke test. See tests/Simulation/README.md.
/// </summary>
public class RaftSweepTests(ITestOutputHelper output)
{
    [Fact]
    public void Sweep()
    {
        string[] range = (Environment.GetEnvironmentVariable("RAFT_SWEEP") ?? "100001-100002").Split('-');
        string? report = Environment.GetEnvironmentVariable("RAFT_REPORT");
        List<string> failures = [];
        foreach (string shape in SimShape.Chosen)
        {
            Totals totals = new();
            var watch = Stopwatch.StartNew();
            for (ulong seed = ulong.Parse(range[0]); seed <= ulong.Parse(range[^1]); seed++)
            {
                SimRun run = new(seed, SimShape.Parse(shape));
                if (run.Execute() is { } failure)
                {
                    failures.Add(failure);
                    Report($"FAILED {failure}");
                }

                totals.Add(run);
            }

            Report($"shape {shape}: {totals}, {watch.Elapsed.TotalSeconds:F1} s");
        }

        Assert.True(failures.Count == 0, $"{failures.Count} runs failed\n{string.Join('\n', failures)}");

        void Report(string line)
        {
            output.WriteLine(line);
            if (report is not null) File.AppendAllText(report, line + "\n");
        }
    }

    /// <summary>Statistics for the runs of one shape. They would reveal an injected fault that prevents all progress.</summary>
    private sealed class Totals
    {
        private long _runs;
        private long _events;
        private long _committed;
        private long _leaders;
        private long _done;

        public void Add(SimRun run)
        {
            _runs++;
            _events += run.Events;
            _committed += (long)run.Committed;
            _leaders += run.Leaders;
            _done += run.OperationsDone;
        }

        public override string ToString() =>
            $"{_runs} runs, each {_events / _runs} events, {_leaders / _runs} leaders, {_committed / _runs} entries, {_done / _runs} client operations";
    }
}
