using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The resource usage of local processes, as reported by the kernel.</summary>
/// <param name="Cpu">User and system CPU time since the processes started.</param>
/// <param name="Memory">Resident memory in bytes.</param>
internal readonly record struct ProcessUsage(TimeSpan Cpu, long Memory)
{
    /// <exception cref="IOException">A process does not exist.</exception>
    public static ProcessUsage Measure(IEnumerable<long> processes)
    {
        var sum = new ProcessUsage(TimeSpan.Zero, 0);
        foreach (long process in processes)
        {
            (TimeSpan cpu, long memory) = CurrentPlatform.Host.MeasureProcess(process)
                ?? throw new IOException($"there is no process {process} on this machine");
            sum = new ProcessUsage(sum.Cpu + cpu, sum.Memory + memory);
        }

        return sum;
    }
}
