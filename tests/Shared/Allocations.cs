namespace Consul.Fast.Tests;

/// <summary>Measures what code allocates.</summary>
internal static class Allocations
{
    private const int RunsMax = 10;

    /// <summary>
    /// Bytes allocated on the calling thread in the quietest of some runs. The runtime allocates a little on any thread now and then, when it loads a type or
    /// compiles a method anew; what the code allocates, it allocates in every run.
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
