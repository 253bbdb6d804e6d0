using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Telemetry.Profiles;

/// <summary>
/// Profiles the native process without an external tool: memory by category, and threads by name with their CPU time. The profiles contain
/// no stack traces.
/// </summary>
internal static class ProcessProfiles
{
    private static readonly string[] s_generations =
        ["generation 0", "generation 1", "generation 2", "large objects", "pinned objects"];

    /// <summary>Returns a profile of the memory in use.</summary>
    public static Profile Heap()
    {
        GCMemoryInfo heap = GC.GetGCMemoryInfo(GCKind.Any);
        List<ProfileSample> samples = [];
        ReadOnlySpan<GCGenerationInfo> generations = heap.GenerationInfo;
        for (int i = 0; i < Math.Min(generations.Length, s_generations.Length); i++)
        {
            Add(generations[i].SizeAfterBytes, "heap", s_generations[i]);
        }

        Add(GC.GetTotalMemory(forceFullCollection: false) - heap.HeapSizeBytes, "heap", "since the last collection");
        Add(Environment.WorkingSet - heap.TotalCommittedBytes, "native");
        return new Profile("inuse_space", "bytes", "Memory of a native .NET process by kind; individual objects are not listed.", samples)
        {
            Start = DateTimeOffset.UtcNow,
        };

        void Add(long bytes, params string[] names)
        {
            if (bytes > 0) samples.Add(new ProfileSample(bytes, names));
        }
    }

    /// <summary>Returns the equivalent of the goroutine profile: threads and queued work items.</summary>
    public static Profile Tasks()
    {
        List<ProfileSample> samples =
        [
            .. CurrentPlatform.Host.ReadThreads().Values.CountBy(static thread => thread.Name)
                .Select(static group => new ProfileSample(group.Value, "threads", group.Key)),
        ];
        long waiting = ThreadPool.PendingWorkItemCount;
        if (waiting > 0) samples.Add(new ProfileSample(waiting, "queued work items"));
        return new Profile("goroutine", "count", "Threads of a native .NET process by name; it has no goroutines.", samples)
        {
            Start = DateTimeOffset.UtcNow,
        };
    }

    /// <summary>Measures CPU time per thread over the given duration.</summary>
    /// <exception cref="OperationCanceledException">The caller cancelled the profile.</exception>
    public static async Task<Profile> CpuAsync(TimeSpan duration, CancellationToken cancellation)
    {
        DateTimeOffset start = DateTimeOffset.UtcNow;
        IReadOnlyDictionary<string, (string Name, long Time)> before = CurrentPlatform.Host.ReadThreads();
        await Task.Delay(duration, cancellation);
        IEnumerable<ProfileSample> samples = CurrentPlatform.Host.ReadThreads()
            .Select(thread => (thread.Value.Name, Time: thread.Value.Time - before.GetValueOrDefault(thread.Key).Time))
            .GroupBy(static thread => thread.Name, static thread => thread.Time)
            .Select(static group => new ProfileSample(group.Sum(), "threads", group.Key));
        const string Remark = "Processor time of a native .NET process by thread; use perf with the symbol file to see methods.";
        return new Profile("cpu", "nanoseconds", Remark, [.. samples])
        {
            Start = start,
            Duration = duration,
        };
    }
}
