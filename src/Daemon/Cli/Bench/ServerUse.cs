using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The resource usage of local processes, as reported by the kernel.</summary>
/// <param name="Cpu">User and system CPU time since the processes started.</param>
/// <param name="Memory">Resident memory in bytes.</param>
internal readonly record struct ServerUse(TimeSpan Cpu, long Memory)
{
    /// <exception cref="IOException">A process does not exist.</exception>
    public static ServerUse Of(IEnumerable<long> processes)
    {
        var sum = new ServerUse(TimeSpan.Zero, 0);
        foreach (long process in processes)
        {
            (TimeSpan cpu, long memory) = CurrentPlatform.Host.MeasureProcess(process)
                ?? throw new IOException($"there is no process {process} on this machine");
            sum = new ServerUse(sum.Cpu + cpu, sum.Memory + memory);
        }

        return sum;
    }
}
