using System.Runtime.CompilerServices;

namespace Consul.Fast.Tests;

/// <summary>
/// Raises the thread pool minimum. The test runner blocks pool threads for the whole run, as do fakes that stall a call. With the default
/// of one thread per core, none is left on two cores, and the pool takes half a second or more to add one, which is longer than the leader
/// lease.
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
