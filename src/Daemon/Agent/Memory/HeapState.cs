namespace Consul.Fast.Daemon.Agent.Memory;

/// <summary>GC heap statistics and the process's CPU time.</summary>
/// <param name="Committed">Bytes committed from the OS.</param>
/// <param name="Live">Live bytes after the last GC.</param>
/// <param name="Allocated">Total bytes allocated since startup.</param>
/// <param name="FullCollections">Number of full GCs.</param>
/// <param name="Cpu">Total CPU time since startup.</param>
internal readonly record struct HeapState(long Committed, long Live, long Allocated, int FullCollections, TimeSpan Cpu)
{
    /// <summary>The heap hard limit: 75% of the container's memory, or the value set by the operator. 0 for no limit.</summary>
    public static long Limit =>
        GC.GetConfigurationVariables().TryGetValue("GCHeapHardLimit", out object? limit) ? Convert.ToInt64(limit, null) : 0;

    /// <summary>The runtime silently ignores a value with a unit.</summary>
    public static bool IsLimitVariableMalformed =>
        Environment.GetEnvironmentVariable("DOTNET_GCHeapHardLimit") is { } value
        && !(value.StartsWith("0x", StringComparison.Ordinal) ? value[2..] : value).All(char.IsAsciiHexDigit);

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
