namespace Consul.Fast.Daemon.Agent.Memory;

/// <summary>The garbage collector's figures of the heap, and how much the process has worked.</summary>
/// <param name="Committed">Bytes taken from the system.</param>
/// <param name="Live">Bytes that were in use after the last collection.</param>
/// <param name="Allocated">Bytes that were ever allocated.</param>
/// <param name="FullCollections">Number of full collections.</param>
/// <param name="Cpu">Processor time that was ever used.</param>
internal readonly record struct HeapState(long Committed, long Live, long Allocated, int FullCollections, TimeSpan Cpu)
{
    /// <summary>What the heap may grow to: three quarters of a container's memory, or what the operator has set. 0 for no limit.</summary>
    public static long Limit =>
        GC.GetConfigurationVariables().TryGetValue("GCHeapHardLimit", out object? limit) ? Convert.ToInt64(limit, null) : 0;

    public static HeapState Now()
    {
        GCMemoryInfo last = GC.GetGCMemoryInfo(GCKind.Any);
        return new HeapState(
            last.TotalCommittedBytes,
            last.HeapSizeBytes - last.FragmentedBytes,
            GC.GetTotalAllocatedBytes(),
            GC.CollectionCount(GC.MaxGeneration),
            Environment.CpuUsage.TotalTime);
    }
}
