using System.Runtime.CompilerServices;

namespace Consul.Fast.Tests;

/// <summary>
/// The test runner blocks threads of the pool for its whole run, and so do fakes that hold a call. With the usual minimum of one
/// thread for each core, none is left on two cores, and the pool takes half a second or more to add one: longer than a leader's lease.
/// </summary>
internal static class PoolReserve
{
    private const int BlockedMax = 6;

    [ModuleInitializer]
    public static void Add()
    {
        ThreadPool.GetMinThreads(out int workers, out int completions);
        if (!ThreadPool.SetMinThreads(workers + BlockedMax, completions)) throw new InvalidOperationException("the pool refuses more threads");
    }
}
