using System.Diagnostics;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The time and the resources that a step used.</summary>
/// <param name="OwnCpu">The CPU time of this process.</param>
/// <param name="OwnDelay">How long this process was waiting for a processor, as far as late timers show.</param>
internal sealed record StepUsage(TimeSpan Elapsed, TimeSpan OwnCpu, TimeSpan OwnDelay)
{
    private static readonly TimeSpan s_probeInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Timers have a resolution of up to 16 ms.</summary>
    private static readonly TimeSpan s_probeTolerance = TimeSpan.FromMilliseconds(16);

    /// <summary>The CPU time of the <c>-pid</c> processes during the step, and their memory at its end.</summary>
    public ProcessUsage? Servers { get; private init; }

    /// <summary>Set if one of those processes has exited.</summary>
    public string? ProcessError { get; private init; }

    /// <summary>Whether this process was short of CPU time, so that the results may understate the cluster.</summary>
    public bool IsGeneratorLimited => OwnCpu > 0.8 * Environment.ProcessorCount * Elapsed || OwnDelay > 0.2 * Elapsed;

    public static async Task<StepUsage> MeasureAsync(long[] processes, Func<Task> step)
    {
        ProcessUsage before = ProcessUsage.Measure(processes);
        TimeSpan ownCpu = Environment.CpuUsage.TotalTime, delay = TimeSpan.Zero;
        long begin = Stopwatch.GetTimestamp();
        Task running = step();
        while (!running.IsCompleted)
        {
            long probe = Stopwatch.GetTimestamp();
            await running.EndsWithinAsync(s_probeInterval, TimeProvider.System);
            TimeSpan late = Stopwatch.GetElapsedTime(probe) - s_probeInterval;
            if (late > s_probeTolerance) delay += late;
        }

        await running;
        var usage = new StepUsage(Stopwatch.GetElapsedTime(begin), Environment.CpuUsage.TotalTime - ownCpu, delay);
        if (processes.Length == 0) return usage;
        try
        {
            ProcessUsage after = ProcessUsage.Measure(processes);
            return usage with { Servers = after with { Cpu = after.Cpu - before.Cpu } };
        }
        catch (IOException ex)
        {
            return usage with { ProcessError = ex.Message };
        }
    }
}
