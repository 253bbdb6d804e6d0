using System.Globalization;
using System.Runtime.InteropServices;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The resource usage of local processes, as reported by the kernel.</summary>
/// <param name="Cpu">User and system CPU time since the processes started.</param>
/// <param name="Memory">Resident memory in bytes.</param>
internal readonly partial record struct ServerUse(TimeSpan Cpu, long Memory)
{
    /// <exception cref="IOException">A process does not exist.</exception>
    public static ServerUse Of(IEnumerable<long> processes)
    {
        var sum = new ServerUse(TimeSpan.Zero, 0);
        Span<long> time = stackalloc long[2];
        foreach (long process in processes)
        {
            string file = string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/statm");
            // Use the process's CPU clock, because the times in /proc have only 10 ms resolution.
            if (!File.Exists(file) || FindClock((int)process, out int clock) != 0 || ReadClock(clock, time) != 0)
                throw new IOException($"there is no process {process} on this machine");
            TimeSpan cpu = TimeSpan.FromSeconds(time[0]) + TimeSpan.FromTicks(time[1] / TimeSpan.NanosecondsPerTick);
            long pages = long.Parse(File.ReadAllText(file).Split(' ')[1], CultureInfo.InvariantCulture);
            sum = new ServerUse(sum.Cpu + cpu, sum.Memory + (pages * Environment.SystemPageSize));
        }

        return sum;
    }

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static partial int FindClock(int process, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ReadClock(int clock, Span<long> secondsAndNanoseconds);
}
