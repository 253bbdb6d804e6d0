using System.Diagnostics;

namespace Consul.Fast.Tests;

/// <summary>Measures memory allocations.</summary>
internal static class Allocations
{
    private const int RunsMax = 10;

    private static readonly TimeSpan s_optimizationDeadline = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Asserts that a run allocates nothing on the calling thread. Unoptimized code may box, and the runtime postpones optimization while
    /// other tests compile methods, so the run is repeated until a deadline.
    /// </summary>
    public static void AssertNone(Action run)
    {
        long start = Stopwatch.GetTimestamp(), least;
        do
        {
            least = Least(run);
        }
        while (least > 0 && Stopwatch.GetElapsedTime(start) < s_optimizationDeadline);
        Assert.Equal(0, least);
    }

    /// <summary>
    /// Returns the minimum number of bytes allocated on the calling thread over several runs. The runtime occasionally allocates on any
    /// thread when it loads a type or recompiles a method, whereas the code under test allocates in every run.
    /// </summary>
    public static long Least(Action run)
    {
        long least = long.MaxValue;
        for (int i = 0; i < RunsMax && least > 0; i++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            run();
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        return least;
    }
}
