using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>Returns the free memory of glibc's <c>malloc</c> to the OS. Thread safe.</summary>
/// <remarks>
/// Each thread allocates from one of up to eight arenas per core. <c>malloc_trim</c> skips the free memory at the top of those arenas,
/// which is where a compressor's state ends up. glibc shrinks that top only when a large block of the same arena is freed. A thread that
/// compresses therefore allocates one untouched marker block, and <see cref="Trim"/> frees the markers. Mapping each compressor
/// separately, with a low <c>M_MMAP_THRESHOLD</c>, would nearly triple the CPU time of a small compressed response.
/// </remarks>
internal static partial class NativeHeap
{
    private const int TopPadOption = -2;
    private const int MmapThresholdOption = -3;

    /// <summary>What an arena retains between trims: enough for one compressor, so that the next one causes no page faults.</summary>
    private const int RetainedBytes = 512 * 1024;

    /// <summary>glibc's <c>FASTBIN_CONSOLIDATION_THRESHOLD</c>. Freeing a smaller block does not shrink its arena.</summary>
    private const nuint MarkerBytes = 64 * 1024;

    private static readonly Lock s_gate = new();
    private static readonly List<nint> s_markers = [];

    /// <summary>If the operator has chosen the thresholds of <c>malloc</c>, they stay in effect and no arena is marked.</summary>
    private static readonly bool s_isTunedByOperator =
        Array.Exists(["MALLOC_MMAP_THRESHOLD_", "MALLOC_TRIM_THRESHOLD_", "MALLOC_TOP_PAD_"], static name => GetVariable(name) != "")
        || GetVariable("GLIBC_TUNABLES").Contains("glibc.malloc.", StringComparison.Ordinal);

    /// <summary>Increases whenever the markers are freed.</summary>
    private static volatile int s_generation = 1;

    /// <summary>The generation of this thread's marker.</summary>
    [ThreadStatic]
    private static int s_markedGeneration;

    /// <summary>Makes the next trim shrink the calling thread's arena.</summary>
    public static unsafe void MarkArena()
    {
        // A thread that finds a trim running does not wait for it, and marks its arena the next time.
        if (s_markedGeneration == s_generation || s_isTunedByOperator || !s_gate.TryEnter()) return;
        try
        {
            if (s_markers.Count == 0)
            {
                _ = SetOption(MmapThresholdOption, RetainedBytes);
                _ = SetOption(TopPadOption, RetainedBytes);
            }

            s_markers.Add((nint)NativeMemory.Alloc(MarkerBytes));
            s_markedGeneration = s_generation;
        }
        finally
        {
            s_gate.Exit();
        }
    }

    /// <summary>Locks one arena at a time, so only the threads that allocate from that arena wait.</summary>
    public static void Trim()
    {
        FreeMarkers();
        _ = MallocTrim(0);
    }

    private static unsafe void FreeMarkers()
    {
        lock (s_gate)
        {
            if (s_markers.Count == 0) return;
            // The next marker restores the padding.
            _ = SetOption(TopPadOption, 0);
            foreach (nint marker in s_markers) NativeMemory.Free((void*)marker);
            s_markers.Clear();
            s_generation++;
        }
    }

    private static string GetVariable(string name) => Environment.GetEnvironmentVariable(name) ?? "";

    /// <summary>Fails only for a value that is out of range.</summary>
    [LibraryImport("libc", EntryPoint = "mallopt")]
    private static partial int SetOption(int option, int value);

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int MallocTrim(nuint padding);
}
