namespace Consul.Fast.Tests;

/// <summary>Measures memory allocations.</summary>
internal static class Allocations
{
    private const int RunsMax = 10;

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
