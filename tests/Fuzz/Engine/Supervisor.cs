using System.Diagnostics;
using Consul.Fast.Fuzz.Instrumentation;
using Consul.Fast.Fuzz.Targets;

namespace Consul.Fast.Fuzz.Engine;

internal sealed record RunOptions(TimeSpan Duration, int Workers, string[] Targets);

/// <summary>Prepares a run, replaces the workers that end, and updates the report.</summary>
internal static class Supervisor
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);
    private const int ChecksPerReport = 15;

    /// <summary>Returns the exit code, which is 1 if the run has findings.</summary>
    public static async Task<int> RunAsync(RunOptions options, CancellationToken stop)
    {
        // Fails if another run uses the workspace.
        await using FileStream exclusive = File.Open(Path.Combine(Workspace.Folder(Workspace.Root), "lock"), FileMode.Create);
        Workspace.Clear(Workspace.Run);
        ProbeTable probes = ProgramCopy.CreateInstrumented(Workspace.Build);
        foreach (string target in TargetList.Names) Corpus.Requeue(TargetList.Find(target));
        Totals totals = Totals.Load();
        // Also creates the coverage maps, which workers must not create concurrently.
        Report.Write(totals, probes);
        Console.WriteLine($"Fuzzing for {options.Duration}. The report in {Workspace.Root} is updated meanwhile.");

        WorkerProcess[] workers = [.. Enumerable.Range(0, options.Workers).Select(number => new WorkerProcess(number, options.Targets))];
        var elapsed = Stopwatch.StartNew();
        for (int check = 1; elapsed.Elapsed < options.Duration && !stop.IsCancellationRequested; check++)
        {
            await Task.Delay(CheckInterval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // An interrupt from the terminal also ends the workers, which is not a crash.
            for (int number = 0; number < workers.Length && !stop.IsCancellationRequested; number++)
            {
                if (await workers[number].CheckAsync(totals)) continue;
                workers[number].Dispose();
                workers[number] = new WorkerProcess(number, options.Targets);
            }

            totals.Save();
            if (check % ChecksPerReport == 0) Report.Write(totals, probes);
        }

        foreach (WorkerProcess worker in workers) worker.Dispose();
        Console.Write(Report.Write(totals, probes));
        return Finding.ListSaved().Length == 0 ? 0 : 1;
    }
}
